using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Specifications.Events;

namespace Reference.Specifications.Partitions;

/// <summary>A follower or a consumer fetches three partitions from their leader, in responses that are too small for
/// all. This part is the client, and judges what it gets.</summary>
internal sealed partial class FetchWorld(FetchRules rules) : RandomWorld<FetchWorld>, IWorld<FetchWorld>
{
    private const int Count = 3, PartitionBytes = 3;
    private const string PassedOver = "a partition waits for both others", Refused = "a session is refused",
        WokeLate = "a follower's partition wakes after more than the lag time", Rejoined = "the follower rejoins";

    private static readonly ImmutableArray<int> All = [.. Enumerable.Range(0, Count)];

    private static readonly ImmutableArray<RandomEvent<FetchWorld>> Events =
    [
        new("producers send", w => w.Produce()),
        new("the client fetches", w => w.Serve(w.NextRequest()), w => w._waiting is null),
        new("time passes", w => w.Tick()),
        new("ISR changes are stored", w => w.StoreIsrs(), w => w._led.Any(led => led.State.Lead!.Change is not null)),
        new("!the client drops or adds a partition", w => w.Toggle(w.Dice.Below(Count)), w => w._waiting is null),
        new("!the connection breaks", w => w.Break()),
        new("!a request comes again", w => w.Admit(w._earlier!), w => w._earlier is not null),
        new("!another client wants the slot", w => w.Compete(), w => w._session is not null && w._waiting is null),
        new("!a partition is overloaded", w => w.Overload(), w => w.IsFollower && !w._wasOverloaded),
    ];

    private ImmutableArray<Copy> _copies = [.. All.Select(_ => new Copy())];
    private ImmutableArray<int> _clientsOrder = All;
    private SessionTicket _ticket;
    private BrokerId _client;
    private int _limit, _minBytes;
    private bool _losesResponse;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } = [PassedOver, Refused, WokeLate, Rejoined];

    private bool IsFollower => _client != BrokerId.None;

    protected override void Start()
    {
        (_client, _hasSlot) = (Dice.OneIn(3) ? BrokerId.None : new(2), !Dice.OneIn(4));
        (_limit, _minBytes) = (Dice.AnyOf(2, 4, 6), IsFollower ? 1 : Dice.AnyOf(1, 2, 9));
        _led = [.. All.Select(_ => NewLeader())];
        Note(() => $"a {(IsFollower ? "follower" : "consumer")} wants {_minBytes} to {_limit} bytes at a time");
    }

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private void Set(int p, Copy copy) => _copies = _copies.SetItem(p, copy);

    private void Toggle(int p)
    {
        Set(p, _copies[p] with { IsWanted = !_copies[p].IsWanted, PassedOver = 0 });
        Note(() => $"the client {(_copies[p].IsWanted ? "adds" : "drops")} partition {p}");
    }

    private Request NextRequest()
    {
        var isFull = _ticket.Epoch == FetchRules.InitialEpoch;
        var changed = _clientsOrder.Where(p => _copies[p].Wanted != (isFull ? null : _copies[p].Asked));
        var request = new Request(_ticket, [.. changed.Select(p => (p, _copies[p].Wanted))]);
        foreach (var (p, _) in request.Changes)
            if (isFull || _copies[p].Asked is null) Set(p, _copies[p] with { Heard = null });
        _copies = [.. _copies.Select(copy => copy with { Asked = copy.Wanted })];
        return request;
    }

    private void Break()
    {
        Note(() => "the connection breaks");
        _losesResponse = true;
        if (_waiting is null && NextRequest() is var request && Dice.OneIn(2)) Serve(request);
        TryAnswer(isLate: true);
        (_ticket, _losesResponse) = (rules.AfterFailure(_ticket), false);
    }

    private void Receive(int sessionId, List<Entry> response)
    {
        Note(() => $"the response has [{string.Join(", ", response)}]");
        Require("FETCH-READ-1", "only a response's single batch exceeds its limit",
            response.Sum(entry => entry.Bytes) <= _limit || response.Sum(entry => entry.Batches) == 1);
        _ticket = rules.AfterResponse(_ticket, sessionId);
        response.ForEach(Receive);
        foreach (var p in All.Where(p => _copies[p].IsWanted))
        {
            var (copy, isServed) = (_copies[p], response.Exists(entry => entry.Partition == p && entry.Batches > 0));
            Set(p, copy with { PassedOver = isServed || copy.End == _led[p].Sizes.Length ? 0 : copy.PassedOver + 1 });
            Require("FETCH-READ-3", "under full responses, each partition gets its turn",
                _copies[p].PassedOver < Count);
            Require("FETCH-SESSION-2", "after a response, the client knows which of its records are committed",
                copy.Committed == Math.Min(copy.End, _led[p].State.HighWatermark));
            Reach(PassedOver, _copies[p].PassedOver == Count - 1);
        }
    }

    private void Receive(Entry entry)
    {
        var (p, copy) = (entry.Partition, _copies[entry.Partition]);
        Require("FETCH-SESSION-1", "a client gets what it wants, without gap or repetition", copy.Wanted == entry.From);
        Require("FETCH-SESSION-2", "a session tells only news", entry.Batches > 0 || copy.Heard != entry.Marks);
        Require("FETCH-READ-1", "only a single batch exceeds a partition's limit",
            entry.Bytes <= PartitionBytes || entry.Batches == 1);
        copy = copy with { End = copy.End + entry.Batches, Heard = entry.Marks };
        if (entry.Batches > 0 || rules.Concerns(entry.Marks, new(copy.Committed, 0, -1), copy.End))
            copy = copy with { Committed = Math.Min(copy.End, entry.Marks.HighWatermark) };
        Set(p, copy);
        if (rules.GoesLast(entry.Bytes)) _clientsOrder = _clientsOrder.Remove(p).Add(p);
    }

    /// <summary>What the client has of a partition. <c>LevelMs</c> is when it last fetched, and lacked nothing.
    /// </summary>
    private sealed record Copy(bool IsWanted = true, int End = 0, long Committed = 0, int? Asked = null,
        Marks? Heard = null, int PassedOver = 0, long FetchedMs = 0, long LevelMs = 0)
    {
        public int? Wanted => IsWanted ? End : null;
    }

    /// <summary>A change without an offset removes its partition from the session.</summary>
    private sealed record Request(SessionTicket Ticket, ImmutableArray<(int Partition, int? Offset)> Changes);

    private sealed record Entry(int Partition, int From, int Batches, int Bytes, Marks Marks);
}
