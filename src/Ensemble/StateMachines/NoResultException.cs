namespace Reference.Ensemble.StateMachines;

/// <summary>A <see cref="ZabServer"/> has no result for a command or a read: it has no leader, lost its leader
/// meanwhile, or has stopped.</summary>
public sealed class NoResultException : Exception
{
    internal NoResultException(string message, bool isOutcomeUnknown, Exception? cause) : base(message, cause) =>
        IsOutcomeUnknown = isOutcomeUnknown;

    /// <summary>If true, the command may have been applied, or may still be, so submitting it again can apply it twice.
    /// If false, it has changed nothing and never will.</summary>
    public bool IsOutcomeUnknown { get; }
}
