using Reference.Checking.Observed;

namespace Reference.Chaos;

/// <summary>Checks that the operations of competing clients on one znode are linearizable. Each operation must seem to
/// happen at one moment between its request and its response. This class is thread-safe.</summary>
public sealed class RegisterChecker(Findings findings)
{
    /// <summary>The value of the znode before the first write.</summary>
    public const int FirstValue = 0;

    /// <summary>A client passes this value as the expected version to write the znode unconditionally.</summary>
    public const int AnyVersion = -1;

    private readonly Shared<SeenRegister> _seen = new(SeenRegister.Start, findings);

    /// <summary>The highest version of the znode that any client has seen in a response.</summary>
    public int Newest => _seen.Value.Newest;

    /// <summary>Notes that a client is about to write the znode. Returns the unique value to write.</summary>
    /// <param name="expected">The version that the write must replace, or <see cref="AnyVersion"/>.</param>
    public int BeginWrite(int expected)
    {
        var value = 0;
        _seen.Change(seen => seen.Send(expected, out value));
        return value;
    }

    /// <summary>Checks the version and the value that a server has reported for the test clients' shared znode. They
    /// must be consistent with all earlier operations on this znode.</summary>
    public void Observe(int version, int value) => _seen.Judge((seen, out v) => seen.Observe(version, value, out v));

    /// <summary>Notes that the ensemble has refused a write because the znode didn't have the expected
    /// version.</summary>
    public void Refuse(int value) => _seen.Judge((seen, out v) => seen.Refuse(value, out v));

    /// <summary>Checks that a client's read of the shared znode is neither stale nor in conflict with the known writes.
    /// The client must have sent a <c>sync</c> request before the read.</summary>
    /// <param name="version">The version that the client has read.</param>
    /// <param name="value">The value that the client has read.</param>
    /// <param name="minimum">A version that the znode was known to have reached before the <c>sync</c>.</param>
    public void Read(int version, int value, int minimum)
    {
        findings.Add(SeenRegister.ReadAfterSync(version, minimum));
        Observe(version, value);
    }
}
