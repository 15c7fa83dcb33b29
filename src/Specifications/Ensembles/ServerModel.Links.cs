using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Says how a server must react to a message.</summary>
internal enum Reaction { Ignore, Accept, EndTerm }

/// <summary>Specifies how a server handles connections to other servers and messages from them.</summary>
internal sealed partial class ServerModel
{
    public Reaction ReactionTo(int from, Message message)
    {
        if (!Links.Contains(from)) return Reaction.Ignore;
        if (message is Notification ballot) return ReactionToVote(from, ballot);
        if (Leads && LeaderExpects(DialogWith(from), message)) return AcceptUnless(DeposesLeader(from, message));
        if (from == Term.Leader && FollowerExpects(message)) return AcceptUnless(ContradictsFollower(message));
        return Reaction.Ignore;
    }

    /// <summary>Returns the messages that this server has exchanged with the server <c>peer</c>. The result is empty
    /// unless <c>peer</c> is this server's leader or one of its followers.</summary>
    public Transcript DialogWith(int peer) => Term.Dialogs.GetValueOrDefault(peer, Transcript.Empty);

    private static Reaction AcceptUnless(bool endsTerm) => endsTerm ? Reaction.EndTerm : Reaction.Accept;

    private void Receive(int from, Message message)
    {
        switch (ReactionTo(from, message))
        {
            case Reaction.Accept: Accept(from, message); break;
            case Reaction.EndTerm: EndTermBecauseOf(from, message); break;
        }
    }

    private void Accept(int from, Message message)
    {
        Record(from, message);
        if (Leads) ReceiveFromFollower(from, message);
        if (from == Term.Leader) ReceiveFromLeader(message);
        if (message is Notification ballot) ReceiveVote(from, ballot);
    }

    private void EndTermBecauseOf(int from, Message message)
    {
        if (message is CEpoch later) Store(new AcceptEpoch(later.AcceptedEpoch));     // ZAB-DISC-3
        EndTerm(keepsRound: message is Notification && Term.Epoch == 0);              // ZAB-ELECT-9
        if (message is Notification) Receive(from, message);
    }

    private void Send(int to, Message message)
    {
        Record(to, message);
        Require(new Send(new(to), message));
    }

    /// <summary>Adds a message to the recorded conversation between a leader and one follower. A conversation begins
    /// when the follower reports its epoch to the leader (the message CEPOCH). Earlier messages aren't
    /// recorded.</summary>
    private void Record(int peer, Message message)
    {
        if (message is CEpoch || Term.Dialogs.ContainsKey(peer))
            Term = Term with { Dialogs = Term.Dialogs.SetItem(peer, DialogWith(peer).Add(message)) };
    }

    /// <summary>Opens a connection to the given server. An existing connection to that server is treated as broken, and
    /// is replaced.</summary>
    private void OpenLink(int peer)
    {
        Take(new Disconnected(new(peer)));
        Links = Links.Add(peer).Sort();
        SendVote([peer]);
    }

    /// <summary>Handles a broken link (ZAB-BEAT-1, ZAB-ELECT-7).</summary>
    private void LoseLink(int peer)
    {
        Forget(peer);
        if (peer == Term.Leader) EndTerm();
        else if (peer == Candidate) BeginRound(Round + 1);
    }

    private void Forget(int peer)
    {
        Links = Links.Remove(peer);
        Ballots = Ballots.Remove(peer);
        Term = Term with { Dialogs = Term.Dialogs.Remove(peer) };
    }
}
