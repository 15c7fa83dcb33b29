namespace Reference.Ensemble.StateMachines;

/// <summary>State in memory that a <see cref="ZabServer"/> replicates. Every server applies the same commands in the
/// same order to its own instance, which must start in the same initial state.</summary>
/// <remarks>The server calls one method at a time, and sends no heartbeat meanwhile, so keep them short. An exception
/// stops the server, because its state may then differ from the others'.</remarks>
public interface IStateMachine
{
    /// <summary>Applies a committed command, and returns the result for the caller who submitted it.</summary>
    /// <remarks>The new state must depend only on the old state and the command: use no clock, randomness or I/O. After
    /// a restart, the commands since the last snapshot are applied again. Refuse a bad command in the result, because
    /// an exception would stop every server that applies it.</remarks>
    byte[] Apply(ReadOnlySpan<byte> command);

    /// <summary>Returns the whole state, in less than 1 GiB. The server reads the array in the background, so it must
    /// not change afterwards.</summary>
    byte[] Snapshot();

    /// <summary>Replaces the whole state with one that <see cref="Snapshot"/> has returned, here or on another
    /// server.</summary>
    void Restore(ReadOnlySpan<byte> snapshot);
}
