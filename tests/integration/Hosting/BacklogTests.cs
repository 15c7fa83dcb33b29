using Reference.Hosting;

namespace Reference.Integration.Hosting;

[Trait("Rule", "LIMIT-QUEUE-1")]
public class BacklogTests
{
    private readonly Backlog _backlog = new(limit: 100);

    [Fact]
    public void A_full_backlog_blocks_only_connections_that_have_used_their_fair_share()
    {
        var (greedy, modest, idle) = (With(80), With(19), With(0));
        Assert.False(greedy.IsSpent);

        modest.Take(30);
        var room = greedy.WaitForRoomAsync();
        greedy.Release(29);

        Assert.False(room.IsCompleted || modest.IsSpent || idle.IsSpent);
        greedy.Release(1);
        Assert.True(room.IsCompleted);
    }

    [Fact]
    public void An_idle_connection_is_not_blocked_even_if_the_fair_share_rounds_to_zero()
    {
        var busy = Enumerable.Range(0, 200).Select(_ => With(1)).ToList();

        Assert.All(busy, share => Assert.True(share.IsSpent));
        Assert.False(With(0).IsSpent);
    }

    [Fact]
    public void Closing_a_connection_releases_its_share_of_the_backlog_and_ends_its_wait()
    {
        var (closed, other) = (With(500), With(99));
        var room = closed.WaitForRoomAsync();

        closed.Close();
        closed.Take(500);

        Assert.True(room.IsCompleted);
        Assert.False(other.IsSpent);
    }

    private Backlog.Share With(long weight)
    {
        var share = new Backlog.Share(_backlog);
        share.Take(weight);
        return share;
    }
}
