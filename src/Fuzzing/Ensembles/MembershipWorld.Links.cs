using Reference.Zab;
using Reference.Zab.Reconfig;
using static Reference.Specifications.Ensembles.RandomServerLines;

namespace Reference.Specifications.Ensembles;

/// <summary>Checks which peers a server connects to, and whose connections it accepts.</summary>
internal sealed partial class MembershipWorld
{
    private const string LinkRule = "ZAB-RECONF-9", AdmissionRule = "ZAB-RECONF-12", FoundersRule = "ZAB-RECONF-8";

    /// <summary>
    /// Delivers an election notification whose member list names servers that this server doesn't know. The list may be
    /// outdated, or come from a newly created ensemble.
    /// </summary>
    private void Elect()
    {
        var lines = Dice.Lines().RemoveAll(line => LineOf(line.Node, [.. _stored, .. _file]) is not null);
        var at = new Zxid(Dice.Near(LoggedAt.Value));
        var ballot = new Notification(new(_self, 1, at), 1, Standing.Looking)
        {
            Members = ConfigOf(lines) with { At = at, Version = new(1) },
            HasAcceptedEpoch = !Dice.OneIn(4),
        };
        Note(() => $"a peer has had {TextOf(lines)} since {at}");
        _zab = _zab with { Ballots = _zab.Ballots.Add(Ids.First(id => id != _self), ballot) };
        var isNews = ballot.HasAcceptedEpoch && (!IsLogged || at >= LoggedAt);
        CheckLinks(Give(new ZabChanged(_zab, IsServing: false, HasStoredFounders: true)).Effects,
            named: [.. _file, .. isNews ? lines : []]);
    }

    /// <summary>Delivers the vote of a server whose ensemble began with other voters.</summary>
    private void HearOtherFounders()
    {
        var (isNew, theirs, peer) = (Dice.OneIn(2), ConfigOf(Dice.Lines()), PeerAt(_self));
        if (_zab.Connected.IsEmpty || theirs.Voters.SetEquals(VotersIn(isNew ? _file : _stored))) return;
        var before = isNew ? Peer.Recover(Durable.Empty) with { Connected = _zab.Connected } : _zab;
        var sender = Dice.AnyIn(before.Connected);
        var ballot = new Notification(new(sender, 1, LoggedAt), 1, Standing.Looking)
        {
            Members = theirs,
            HasAcceptedEpoch = !Dice.OneIn(4),
            CanVote = true,
        };
        var (after, effects, _) = peer.Take(before, new Received(sender, ballot));
        Note(() => $"{(isNew ? "with an empty folder, " : "")}it hears {ballot}: {string.Join(", ", effects)}");

        var (adopts, members) = (isNew && ballot.HasAcceptedEpoch, peer.MembersOf(after));
        var told = effects.OfType<Send>()
            .Where(send => send.Message is Notification { Members: { } own } && own.Founders.SetEquals(theirs.Voters));
        Require(FoundersRule, "only a new server joins an existing ensemble. It stores that, and tells all its peers",
            adopts ? effects.Any(effect => effect is Persist { Write: AdoptFounders })
                && members.Voters.SetEquals(theirs.Voters) && before.Connected.SetEquals(told.Select(send => send.To))
            : effects.IsEmpty && after == before);
        Require(FoundersRule, "no server is both a voter and an observer", !members.Voters.Overlaps(members.Observers));
    }

    /// <param name="effects">The effects of the server's last step.</param>
    /// <param name="named">The non-members that the server must be able to reach.</param>
    private void CheckLinks(ImmutableArray<ReconfigEffect> effects, ImmutableArray<ServerLine> named)
    {
        var links = effects.OfType<KeepLinks>().FirstOrDefault();
        Require(LinkRule, "a server keeps its old quorum port exactly until the new one is committed",
            links?.ClosesOldPort == (IsCommitted && _zab.Phase == Phase.Broadcast));
        if (links is null) return;

        ServerLine[] needed = [.. Members, .. _chosenBy == ChosenBy.Request ? [] : _file, .. named];
        Require(LinkRule, "a server knows where its members are, and the servers that may become members",
            Members.All(line => line.Host == Wildcard
                || links.Contacts.Any(one => (one.Id, one.Host, one.Port) == (line.Id, line.Host, line.Port)))
            && needed.DistinctBy(line => line.Id).All(line =>
                line.Host == Wildcard || (LineOf(line.Node, links.Contacts) is not null && links.Admits(line.Node))));
        Require(AdmissionRule, "a voter is let in, a stranger only with reconfigEnabled, and none is dialed",
            Ids.All(id => VotersIn(_stored).Contains(id) ? links.Admits(id) : LineOf(id, needed) is not null
                || (links.Admits(id) == _settings.AdmitsUnlisted && !links.Dialed.Contains(id))));
        Require(LinkRule, "a server dials neither itself, nor a logged 0.0.0.0, nor anybody if its file names no host",
            links.Dialed.All(id => id != _self && !NamesNoHost
                && (LineOf(id, links.Contacts) is { Host: not Wildcard } || LineOf(id, _file) is not null)));
        CheckDirections(links, areFilesAlike: _chosenBy == ChosenBy.ThisFile && !_settings.AdmitsUnlisted
            && !_settings.WasEdited && (_zab.Leading is null || named.IsEmpty || HaveSameRoles(named, _file)));
    }

    private void CheckDirections(KeepLinks links, bool areFilesAlike)
    {
        var peers = links.Contacts.Select(line => line.Node).Where(id => id != _self).ToList();
        Require(LinkRule, "a server listens on its own port, and without peers only with reconfigEnabled",
            (links.Own?.Node ?? _self) == _self
            && (peers is not [] || links.Own is not null == _settings.AdmitsUnlisted));
        if (NamesNoHost || peers is []) return;
        Require(LinkRule, "if a peer may have other lines, a server both dials it and listens",
            areFilesAlike || (links.Dialed.SetEquals(peers) && links.Own is not null));
        if (!areFilesAlike || LineOf(Dice.AnyIn(peers), _file) is not { Node: var peer }) return;

        var theirs = Give(new ZabChanged(_zab, false, true), at: peer).Effects.OfType<KeepLinks>().Single();
        var calls = (links.Dialed.Contains(peer) && theirs.Own is not null ? 1 : 0)
            + (theirs.Dialed.Contains(_self) && links.Own is not null ? 1 : 0);
        Require(LinkRule, "with equal files, two servers open one link, and two observers none",
            calls == (IsListedVoter(peer) || IsListedVoter(_self) ? 1 : 0));
    }
}
