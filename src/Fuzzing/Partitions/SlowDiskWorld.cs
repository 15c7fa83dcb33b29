using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Stalls;
using Reference.Specifications.Events;

namespace Reference.Specifications.Partitions;

/// <summary>One of a broker's two disks is slow at times, or hangs until the broker leaves the cluster.</summary>
internal sealed class SlowDiskWorld(Parking parking, Withdrawal withdrawal)
    : RandomWorld<SlowDiskWorld>, IWorld<SlowDiskWorld>
{
    private const string Leaves = "the broker leaves", Forgets = "a raised timeout is forgotten";
    private const int Slow = 0, Healthy = 1, ShortestMs = 250, MinuteMs = 60_000, MaxWaiting = 4;

    private static readonly BrokerEpoch None = BrokerEpoch.Unknown;

    private static readonly ImmutableArray<RandomEvent<SlowDiskWorld>> Events =
    [
        new("!the disk is slow", w => w.SlowDown(w.Dice.AnyOf(ShortestMs + 1, 1000, 5000, MinuteMs, 10 * MinuteMs))),
        new("the disk is fast", w => w.Rest()),
        new("the disks are checked", w => w.CheckDisks(isOverdue: w.Dice.OneIn(2), hasPeers: !w.Dice.OneIn(3))),
        new("the broker registers", w => w.Register(new(++w._registrations))),
        new("!the session expires", w => w.Register(None)),
    ];

    private ParkingState _parked = ParkingState.Of(folders: 2);
    private WithdrawalState _presence = WithdrawalState.Initial;
    private BrokerEpoch _epoch = None, _roleEpoch = None;
    private long _nowMs, _stalledMs, _tickets, _registrations;
    private bool _hasSession = true, _isOpen = true;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } = [Leaves, Forgets];

    private int TimeoutMs => parking.PatienceMs(_parked, Slow, _nowMs);

    protected override void Start() => _nowMs = Dice.AnyOf(0, 1000 * MinuteMs);

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private void SlowDown(int callMs)
    {
        for (var stalls = 0; TimeoutMs < callMs && stalls < 10; stalls++)
        {
            var before = TimeoutMs;
            Stall(callMs);
            Note(() => $"a call of {callMs} ms stalls after {before} ms, and the next one would after {TimeoutMs} ms");
            Require("LIMIT-DISK-5", "a stall at most doubles the timeout, up to about a minute, and only for its disk",
                TimeoutMs <= Math.Min(2 * before, MinuteMs * 1.1)
                && parking.PatienceMs(_parked, Healthy, _nowMs) == ShortestMs);
        }
        Require("LIMIT-DISK-5", "a uniformly slow disk is soon served again", TimeoutMs >= Math.Min(callMs, MinuteMs));
    }

    private void Stall(int callMs)
    {
        List<(Owner Owner, long Ticket)> waiting = [];
        Give(new CallStalled(Slow, _nowMs + TimeoutMs));
        for (var left = Dice.Below(MaxWaiting + 1); left > 0; left--)
        {
            waiting.Add((new(Dice.Below(3), Slow), _tickets++));
            Require("LIMIT-DISK-4", "a stall parks the partitions of its own disk, and no others",
                parking.IsParked(_parked, waiting[^1].Owner) && !parking.IsParked(_parked, new(3, Healthy)));
            Give(new WorkQueued(waiting[^1].Owner, waiting[^1].Ticket));
        }
        var lines = waiting.ToLookup(work => work.Owner.Id, work => work.Ticket);
        var moved = Dice.Below(8);
        if (lines.Contains(moved))
            Require("LIMIT-DISK-8", "work no longer waits for a disk that its partition has left",
                Give(new FolderChanged(new(moved, Healthy))).SequenceEqual(lines[moved]));
        _stalledMs = _nowMs += callMs;
        Require("LIMIT-DISK-7", "all work resumes in order, and the partition that has waited longest goes first",
            Give(new CallReturned(Slow, _nowMs)).SequenceEqual(lines.Where(l => l.Key != moved).SelectMany(l => l)));
    }

    /// <summary>Returns the tickets of the work that resumes.</summary>
    private List<long> Give(ParkingInput input)
    {
        List<long> ran = [];
        for (; ran.Count <= MaxWaiting; input = new WorkRan())
        {
            (_parked, var effects, _) = parking.Take(_parked, input);
            Pin(input, effects);
            if (effects is not [var resume]) break;
            ran.Add(resume.Ticket);
        }
        return ran;
    }

    private void Rest()
    {
        var (before, isLong) = (TimeoutMs, Dice.OneIn(2));
        if (before == ShortestMs) return;
        _nowMs = Math.Max(_nowMs, _stalledMs + 40 * before + (isLong ? 1 : -1));
        Note(() => $"{_nowMs - _stalledMs} ms after a stall, the timeout of {before} ms is {TimeoutMs} ms");
        Require("LIMIT-DISK-5", "a disk counts as fast again after 40 timeouts without a stall, and not before",
            TimeoutMs == (isLong ? ShortestMs : before));
        Reach(Forgets, isLong);
    }

    private void CheckDisks(bool isOverdue, bool hasPeers)
    {
        var (hadSession, before) = (_hasSession, (_epoch, _roleEpoch, _isOpen));
        Give(new DisksChecked(isOverdue, hasPeers));
        Require("CTRL-REG-9", "a broker has no session exactly while its disk hangs, unless it is the only broker",
            _hasSession == (!isOverdue || (hadSession && !hasPeers)));
        Require("CTRL-REG-9", "a broker that stays keeps serving",
            !_hasSession || before == (_epoch, _roleEpoch, _isOpen));
        Reach(Leaves, !_hasSession);
    }

    /// <summary>The news of a registration may arrive after the broker has ended that session.</summary>
    private void Register(BrokerEpoch epoch)
    {
        var (role, wasOpen) = (_roleEpoch, _isOpen);
        Give(new RegistrationChanged(epoch));
        if (!_hasSession) return;
        Require("CTRL-REG-10", "a broker that can't register keeps serving as it did, but obeys no controller",
            epoch != None || (_epoch, _roleEpoch, _isOpen) == (None, role, wasOpen));
        Require("CTRL-REG-10", "a registered broker is reachable, and holds only the roles of this registration",
            epoch == None || (_isOpen && _epoch == epoch && withdrawal.HoldsRole(epoch, _roleEpoch)
                && !withdrawal.HoldsRole(role, _roleEpoch)));
    }

    private void Give(WithdrawalInput input)
    {
        (_presence, var effects, _) = withdrawal.Take(_presence, input);
        Pin(input, effects);
        Note(() => $"{input} leads to [{string.Join(", ", effects)}]");
        foreach (var effect in effects)
        {
            if (effect == WithdrawalEffect.AdoptEpoch) (_epoch, _roleEpoch) = (_presence.Epoch, _presence.RoleEpoch);
            if (effect is WithdrawalEffect.ClosePorts or WithdrawalEffect.OpenPorts)
                _isOpen = effect == WithdrawalEffect.OpenPorts;
            if (effect is WithdrawalEffect.EndSession or WithdrawalEffect.BeginSession)
                _hasSession = effect == WithdrawalEffect.BeginSession;
            Require("CTRL-INV-22", "from the moment that others may take over, a broker has no role and no connection",
                _hasSession || (_epoch, _roleEpoch, _isOpen) == (None, None, false));
        }
    }
}
