namespace Reference.Checking;

/// <summary>Keeps a search that has stopped, so that another process can continue it.</summary>
internal interface ICheckpoint
{
    bool IsStopWanted { get; }

    /// <summary>Another place, for a second search of the same world.</summary>
    ICheckpoint Second { get; }

    /// <summary>Returns false if nothing is kept yet.</summary>
    bool Load(Action<BinaryReader> read);

    void Save(Action<BinaryWriter> write);
}
