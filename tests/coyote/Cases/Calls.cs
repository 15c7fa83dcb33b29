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

    private static void Race<T>(string reason, Func<T> create, Action<T> act)
    {
        Fails(reason, Test);
        Assert.Contains(reason, Assert.Throws<InvalidOperationException>(() => CoyoteTest.Explore(Test)).Message);

        Task Test()
        {
            var shared = create();
            return Twice(() => act(shared));
        }
    }
}
