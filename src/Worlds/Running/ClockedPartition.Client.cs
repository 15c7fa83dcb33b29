using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Running;

/// <summary>The client, which writes one record at a time with acks=all, and reads. It always knows which leader the
/// controller has chosen.</summary>
internal sealed partial class ClockedPartition
{
    private const int MostWaiting = 3, ProduceTimeoutMs = 4000;

    private ClientState _client = new();

    protected override string ReadText => "The client reads";

    private int LeaderNode => Stored is { } state && state.Leader != BrokerId.None ? NodeOf(state.Leader) : 0;

    protected override void Write() => _client = _client with { Waiting = Math.Min(_client.Waiting + 1, MostWaiting) };

    protected override void Read()
    {
        if (LeaderNode > 0) Send(Client, LeaderNode, new Consume(_client.Position), "read");
    }

    protected override void Settle()
    {
        if (_client is not { Waiting: > 0, AsksNode: 0 } || LeaderNode == 0) return;
        _client = _client with { AsksNode = LeaderNode, Token = _client.Token + 1 };
        SetTimer(Client, Errand.GiveUp, ProduceTimeoutMs);
        Send(Client, LeaderNode, new Produce(_client.Token, _client.Record), $"write {_client.Letter}");
    }

    private void HandleAtClient(object what)
    {
        switch (what)
        {
            case AnswerProduce answer when answer.Token != _client.Token || _client.AsksNode == 0: break;
            case AnswerProduce { Error: ReplicaError.None }:
                _client = _client with { Saved = _client.Letter, Waiting = _client.Waiting - 1 };
                EndRequest(isNewRecord: true);
                break;
            case AnswerProduce { Error: ReplicaError.NotEnoughReplicas }:
                SetTimer(Client, Errand.Resend, TimeoutMs);
                break;
            case Errand.Resend: EndRequest(isNewRecord: false); break;
            case AnswerProduce or Errand.GiveUp:
                // The record may be in a log, and would be there twice if this simple client sent it again.
                Note(Client, $"gives up on {_client.Letter}");
                EndRequest(isNewRecord: true);
                break;
            case Consumed consumed when consumed.Next > _client.Position:
                _client = _client with { Position = consumed.Next, LastRead = consumed.Last ?? _client.LastRead };
                break;
        }
    }

    private void EndRequest(bool isNewRecord)
    {
        _client = _client with { AsksNode = 0, Number = _client.Number + (isNewRecord ? 1 : 0) };
        CancelTimer(Client, Errand.GiveUp);
        CancelTimer(Client, Errand.Resend);
    }

    private void AnswerProducer(int node, AnswerProduce answer)
    {
        if (answer.Error == ReplicaError.NotEnoughReplicas)
            Note(node, "refuses", news: $"Broker {IdOf(node)} refuses writes, because too few replicas are in sync.");
        Send(node, Client, answer, answer.Error == ReplicaError.None ? "“saved”" : "“not saved”");
    }

    private void AnswerConsumer(int node, long offset)
    {
        var readable = Cores[node - FirstBroker].Readable(this[node].State, LeaderEpoch.None, offset);
        var records = readable.Error != ReplicaError.None ? [] : this[node].Between(offset, readable.UpTo);
        Consumed consumed = records is [.., var last] ? new(readable.UpTo, Name(last)) : new(readable.LogStart, null);
        Send(node, Client, consumed, records is [] ? "“nothing new”" : Names(records));
    }

    private NodePicture DrawClient()
    {
        List<Block> memory = [];
        if (_client.Saved is { } saved) memory.Add(new(BlockKind.Other, $"{saved} saved"));
        if (_client.LastRead is { } read) memory.Add(new(BlockKind.Other, $"read {read}"));
        return new(NameOf(Client), "C", NodeRole.Client, _client.Waiting > 0 ? $"writes {_client.Letter}" : "is idle")
        {
            Memory = [.. memory],
        };
    }

    /// <summary><c>AsksNode</c> is the broker from which the client awaits a response to its write, or 0.</summary>
    private sealed record ClientState(int Waiting = 0, int Number = 0, long Token = 0, int AsksNode = 0,
        long Position = 0, string? Saved = null, string? LastRead = null)
    {
        public string Letter => Name(Record);

        internal HistoryRecord Record => new(LeaderEpoch.None, Number % PartitionText.MaxRecords + 1);
    }

    private sealed record Produce(long Token, HistoryRecord Record);

    private sealed record Consume(long Offset);

    private sealed record Consumed(long Next, string? Last);
}
