namespace Reference.Hosting;

/// <summary>A lock that <see cref="LoopRule"/> tracks, for code that can do disk I/O.</summary>
internal sealed class Gate
{
    private readonly Lock _lock = new();

    /// <summary>Takes the lock until the result is disposed.</summary>
    public Held Enter() => new(_lock);

    internal ref struct Held
    {
        private Lock.Scope _scope;

        public Held(Lock taken)
        {
            _scope = taken.EnterScope();
            LoopRule.NoteLock();
        }

        public void Dispose()
        {
            LoopRule.NoteUnlock();
            _scope.Dispose();
        }
    }
}
