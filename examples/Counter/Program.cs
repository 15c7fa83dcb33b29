// A counter on three servers. Start each in a terminal of its own, with the ids 1, 2 and 3:
//   dotnet run --project examples/Counter -- 1 data/1 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003
// Then type a number to add it, "get" to read the counter, or "leader".
using Reference.Ensemble.StateMachines;
using Reference.Hosting;

if (args is not [var idText, var folder, _, ..] || !int.TryParse(idText, out var id))
{
    Console.Error.WriteLine("usage: Counter ID FOLDER HOST:PORT...");
    return 2;
}

try
{
    var counter = new Counter();
    // Snapshots are rarer by default. Here you can watch them appear in the folder.
    await using var server =
        ZabServer.Start(counter, new() { Id = id, Folder = folder, Servers = args[2..], SnapshotEvery = 100 });
    while (Console.ReadLine() is { } line) Console.WriteLine(await AnswerAsync(server, counter, line.Trim()));
    return 0;
}
catch (Exception e) when (e is ArgumentException or UserError or IOException)
{
    Console.Error.WriteLine(e.Message);
    return 2;
}

static async Task<string> AnswerAsync(ZabServer server, Counter counter, string line)
{
    try
    {
        if (line == "leader") return server.Leader?.ToString() ?? "none";
        if (line == "get") return $"{await server.ReadAsync(() => counter.Value)}";
        if (!long.TryParse(line, out var amount)) return "type a number, get or leader";
        return $"{BitConverter.ToInt64(await server.SubmitAsync(BitConverter.GetBytes(amount)))}";
    }
    catch (NoResultException e)
    {
        return $"{(e.IsOutcomeUnknown ? "unknown" : "failed")}: {e.Message}";
    }
}

internal sealed class Counter : IStateMachine
{
    public long Value { get; private set; }

    public byte[] Apply(ReadOnlySpan<byte> command) => BitConverter.GetBytes(Value += BitConverter.ToInt64(command));

    public byte[] Snapshot() => BitConverter.GetBytes(Value);

    public void Restore(ReadOnlySpan<byte> snapshot) => Value = BitConverter.ToInt64(snapshot);
}
