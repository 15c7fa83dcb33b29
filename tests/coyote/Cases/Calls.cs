using System.Collections.Concurrent;

namespace Cases;

/// <summary>Check-then-act races between two BCL calls, with no memory access in user code between them.</summary>
public class Calls
{
    [Fact]
    public void A_check_then_act_race_between_two_BCL_calls_is_found()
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
    public void Even_the_first_run_has_scheduling_points_at_BCL_calls() =>
        Assert.Contains(":calls", Assert.Throws<InvalidOperationException>(
            () => CoyoteTest.Run(() => Assert.Fail("first"), runs: 1)).Message);

    [Fact]
    public void A_race_with_a_BCL_method_passed_directly_to_Task_Run_is_found() =>
        FailsInBothSearches("was canceled", () =>
        {
            var stop = new CancellationTokenSource();
            return Task.WhenAll(Task.Run(() => stop.Token.ThrowIfCancellationRequested()), Task.Run(stop.Cancel));
        });

    [Fact]
    public void Concurrent_writes_to_a_MemoryStream_or_StringWriter_are_reported_as_a_race()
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
