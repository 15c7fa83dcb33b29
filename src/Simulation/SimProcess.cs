namespace Reference.Simulation;

/// <summary>Simulates one process, from its start until it ends or is killed. Killing a simulated process doesn't stop
/// its code, but from then on the code has no effect.</summary>
internal sealed class SimProcess(int id, SimWorld world)
{
    /// <summary>The id of the server or client that this process runs.</summary>
    public int Id { get; } = id;

    public SimWorld World { get; } = world;

    /// <summary>Whether the process has ended or was killed. Its connections are then closed, and the data that it
    /// hasn't written is lost.</summary>
    public bool IsDead { get; set; }

    /// <summary>Returns a task that never completes. After a simulated process is killed, its operations return such
    /// tasks, so that its code can't continue.</summary>
    public static Task<T> Never<T>() => new TaskCompletionSource<T>().Task;
}
