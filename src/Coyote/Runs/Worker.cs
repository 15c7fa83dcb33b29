using System.Linq.Expressions;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>A thread that runs one operation in each run. It also takes the place of the event on which that operation
/// waits for its turn, so the thread sleeps until Coyote first chooses the operation.</summary>
internal sealed class Worker : ManualResetEventSlim
{
    /// <summary>This library's thread-static fields all describe the current operation.</summary>
    private static readonly Action ClearThreadStatics = Expression.Lambda<Action>(Expression.Block(
        from type in typeof(Worker).Assembly.GetTypes()
        from field in type.GetFields(Any)
        where field.IsStatic && field.IsDefined(typeof(ThreadStaticAttribute), inherit: false)
        select Expression.Assign(Expression.Field(null, field), Expression.Default(field.FieldType)))).Compile();

    [ThreadStatic] private static Worker? _ofThread;

    private ExecutionContext? _context;
    private volatile ParameterizedThreadStart? _body;
    private volatile bool _hasBegun, _isInterrupted, _isRetired;

    public Worker() => (Thread = new(Serve) { IsBackground = true }).UnsafeStart();

    public Thread Thread { get; }

    public AutoResetEvent Turn { get; } = new(false);

    public bool IsIdle => _body is null && !_isRetired;

    public bool IsRetired => _isRetired;

    /// <summary>Rewritten code calls this before it uses state of its thread, which no later run may see.</summary>
    public static void RetireCaller() => _ofThread?._isRetired = true;

    public void Assign(ParameterizedThreadStart body) =>
        (_context, _hasBegun, _isInterrupted, _body) = (ExecutionContext.Capture(), false, false, body);

    public void AwaitTurn()
    {
        Turn.WaitOne();
        if (_isInterrupted) throw new ThreadInterruptedException();
    }

    /// <summary>Ends an operation that waits for its turn.</summary>
    public void Interrupt()
    {
        _isInterrupted = true;
        if (_hasBegun) Turn.Set();
        else _body = null;
    }

    /// <summary>Lets the thread end, once its operation has.</summary>
    public void Retire()
    {
        _isRetired = true;
        Turn.Set();
    }

    private void Serve()
    {
        var empty = ExecutionContext.Capture()!;
        try
        {
            while (!_isRetired && Turn.WaitOne())
            {
                if (_isRetired || _body is not { } body) continue;
                (_ofThread, _hasBegun) = (this, true);
                ExecutionContext.Run(_context ?? empty, body.Invoke, null);
                ClearThreadStatics();
                (_context, _body) = (null, null);
            }
        }
        catch (ThreadInterruptedException)
        {
            // The run has hung, and the interrupt has come after the operation's end.
        }
    }
}
