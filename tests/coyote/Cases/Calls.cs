using System.Collections.Concurrent;

namespace Cases;

/// <summary>A check and an act, both in .NET's own code, with no access to memory between them.</summary>
public class Calls
{
    [Fact]
    public void Tasks_switch_between_two_calls()
    {
        Race(nameof(SemaphoreFullException), () => new SemaphoreSlim(0, 1), signal =>
        {
            if (signal.CurrentCount == 0) signal.Release();
        });
        Race("transition a task", () => new TaskCompletionSource(), ready =>
        {
            if (!ready.Task.IsCompleted) ready.SetResult();
        });
        Race("EndOfStream", () => new BinaryReader(new MemoryStream([1])), reader =>
        {
            if (reader.BaseStream.Position == 0) reader.ReadByte();
        });
        Race("KeyNotFound", () => new ConcurrentDictionary<int, int> { [1] = 1 }, map =>
        {
            if (map.ContainsKey(1)) map.TryRemove(map[1], out _);
        });
    }

    [Fact]
    public void The_first_runs_switch_there_too() => Assert.Contains(":calls", Assert.Throws<InvalidOperationException>(
        () => CoyoteTest.Run(() => Assert.Fail("first"), runs: 1)).Message);

    [Fact]
    public void A_method_of_the_library_may_be_the_body_of_a_task() => FailsInBothSearches("was canceled", () =>
    {
        var stop = new CancellationTokenSource();
        return Task.WhenAll(Task.Run(() => stop.Token.ThrowIfCancellationRequested()), Task.Run(stop.Cancel));
    });

    [Fact]
    public void Streams_and_writers_are_not_thread_safe()
    {
        Race("Race on a MemoryStream", () => new MemoryStream(), stream => stream.WriteByte(1));
        Race("Race on a StringWriter", () => new StringWriter(), writer => writer.Write(1));
    }

    [Fact]
    public Task A_synchronized_writer_is_thread_safe() => Passes(() =>
    {
        var writer = TextWriter.Synchronized(new StringWriter());
        return Twice(() => writer.Write(1));
    });

    private static void Race<T>(string reason, Func<T> create, Action<T> act) => FailsInBothSearches(reason, () =>
    {
        var shared = create();
        return Twice(() => act(shared));
    });
}
