using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Integration.Hosting;
using Reference.Wire.Jute;

namespace Reference.Integration.ZooKeeper.Client;

public sealed class RequestLimitTests
{
    private readonly RequestLimit _limit = new();
    private readonly ManualClock _clock = new();

    [Fact]
    public void A_size_limit_inferred_from_lost_connections_spares_smaller_requests_and_expires()
    {
        Lose(5000, 5000, 5000);

        Assert.Equal((false, true, true), (Refuses(4999), Refuses(5000), Refuses(6000)));
        _clock.Advance(60_000);
        Assert.False(Refuses(5000));
    }

    [Fact]
    public void Connections_that_are_lost_for_other_reasons_set_no_limit()
    {
        Lose(100, 100, 100, 5000, 6000, 7000, 7000);
        _limit.OnAnswered(WriteOf(7000));
        Lose(7000, 7000);

        Assert.False(Refuses(1_000_000));
    }

    private void Lose(params int[] sizes)
    {
        foreach (var size in sizes) _limit.OnLost([WriteOf(10), WriteOf(size)], _clock.NowMs);
    }

    private bool Refuses(int bytes) => _limit.Refuses(WriteOf(bytes), _clock);

    private static Call<SetDataRecord, bool> WriteOf(int bytes) => new(
        Opcode.SetData, "/", new() { Path = "/", Data = Blob.Wrap(new byte[bytes]) }, (ref JuteReader _) => true, null);
}
