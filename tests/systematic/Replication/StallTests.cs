using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Stalls;
using Reference.Worlds.Disks;

namespace Reference.Systematic.Replication;

/// <summary>Tests what waits for a broker's disks, and how the broker leaves and returns.</summary>
public class StallTests
{
    private static readonly Owner First = new(0, Folder: 0), Second = new(1, Folder: 0);

    [Fact]
    [Trait("Tier", "Full")]
    public void Exhaustive_model_checking_finds_no_violation_and_reaches_every_coverage_goal()
    {
        var result = Explore(Rules.Correct);

        Assert.Null(result.Violation?.Broken);
        Assert.True(result.Fixpoint);
        Assert.All(result.Reached.Values, count => Assert.True(count > 0));
    }

    [Fact, Trait("Rule", "LIMIT-DISK-7")]
    public void Model_checking_finds_reordered_writes_if_a_stalled_write_is_requeued_last() =>
        Assert.Equal("LIMIT-INV-1", Explore(Rules.Correct.With(typeof(RestGoesLast))).Violation?.Broken.Invariant);

    [Fact, Trait("Rule", "LIMIT-DISK-7")]
    public void After_a_disk_stall_the_partition_with_the_oldest_queued_work_resumes_first()
    {
        var s = After(new CallStalled(0, 0), new WorkQueued(Second, 1), new WorkQueued(First, 2));

        Assert.Equal([new(1)], new Parking().Take(s, new CallReturned(0, 0)).Effects.ToArray());
    }

    [Fact, Trait("Rule", "LIMIT-DISK-6")]
    public void A_background_disk_job_blocks_only_its_own_partition()
    {
        var s = After(new JobBegan(First));

        Assert.Equal((true, false), (new Parking().IsParked(s, First), new Parking().IsParked(s, Second)));
        Assert.Empty(new Parking().Take(s, new JobEnded(First)).State.Lines);
    }

    [Theory, InlineData(1000, 500), InlineData(21_000, 500), InlineData(21_001, 250), Trait("Rule", "LIMIT-DISK-5")]
    public void A_disk_stall_doubles_the_stall_timeout_for_20_seconds(long nowMs, int patienceMs) => Assert.Equal(
        patienceMs, new Parking().PatienceMs(After(new CallStalled(0, 0), new CallReturned(0, 1000)), 0, nowMs));

    [Fact, Trait("Rule", "CTRL-REG-9")]
    public void After_a_disk_stall_a_broker_reopens_its_ports_only_once_it_has_registered_again()
    {
        var away = new Withdrawal().Take(WithdrawalState.Initial, new DisksChecked(true, HasPeers: true));
        var late = new Withdrawal().Take(away.State, new RegistrationChanged(new(1)));
        var back = new Withdrawal().Take(late.State, new DisksChecked(false, HasPeers: true));
        var registered = new Withdrawal().Take(back.State, new RegistrationChanged(new(2)));

        Assert.Equal((BrokerEpoch.Unknown, true), (late.State.Epoch, late.Effects.IsEmpty));
        Assert.Equal([WithdrawalEffect.BeginSession], back.Effects.ToArray());
        Assert.Equal([WithdrawalEffect.AdoptEpoch, WithdrawalEffect.OpenPorts], registered.Effects.ToArray());
    }

    [Fact, Trait("Rule", "CTRL-REG-9")]
    public void A_broker_without_peers_stays_registered_when_its_disk_stalls() => Assert.Empty(
        new Withdrawal().Take(WithdrawalState.Initial, new DisksChecked(true, HasPeers: false)).Effects);

    private static ParkingState After(params ParkingInput[] inputs) =>
        inputs.Aggregate(ParkingState.Of(folders: 1), (s, input) => new Parking().Take(s, input).State);

    private static Exploration Explore(Rules rules) =>
        Explorer.Run(new WorldModel<DiskWorld>(() => new(rules), 1), new(1_000_000, Workers: 1));

    private sealed class RestGoesLast : Parking
    {
        protected override ParkingState OnWorkRan(ParkingState s)
        {
            var line = s.Lines[s.Turns[0]];
            var lines = s.Lines.SetItem(s.Turns[0], line with { Tickets = [.. s.Behind!, .. line.Tickets] });
            return s with { Lines = lines, Behind = null };
        }
    }
}
