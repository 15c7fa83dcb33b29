using System.Text;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;

namespace Reference.Chaos;

/// <summary>Reads and writes a znode that all test clients share. Passes each response to a
/// <see cref="RegisterChecker"/>, which checks that the operations are linearizable.</summary>
internal sealed class Register(ZooKeeperClient client, RegisterChecker checker)
{
    public const string Path = ZnodeWriter.Root + "/shared";

    public static Blob DataOf(int value) => Blob.Of(Encoding.ASCII.GetBytes($"{value}"));

    /// <summary>Reads the znode that all test clients share, and checks that the result isn't stale. For example, once
    /// any client has seen version 5, a read that starts later must return version 5 or higher.</summary>
    public Task ReadAsync() => ReadAtLeast(checker.Newest);

    /// <summary>Writes the znode, whatever version the znode has.</summary>
    public Task OverwriteAsync() => Write(RegisterChecker.AnyVersion);

    /// <summary>Writes to the test clients' shared znode, on the condition that the znode still has the highest version
    /// seen by any client so far.</summary>
    public Task CompareAndSetAsync() => Write(checker.Newest);

    private async Task Write(int expected)
    {
        var value = checker.BeginWrite(expected);
        try
        {
            checker.Observe((await client.SetDataAsync(Path, DataOf(value), expected)).Version, value);
        }
        catch (ZooKeeperException e)
            when (e.Error == ZooKeeperError.BadVersion && expected != RegisterChecker.AnyVersion)
        {
            // The server has refused the write, so a read must now show a newer version than the write expected.
            checker.Refuse(value);
            await ReadAtLeast(expected + 1);
        }
    }

    private async Task ReadAtLeast(int version)
    {
        await client.SyncAsync(Path);
        var found = await client.GetDataAsync(Path);
        checker.Read(found.Stat.Version, int.Parse(found.Data.Span), version);
    }
}
