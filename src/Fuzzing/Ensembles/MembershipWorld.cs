using Reference.Checking;
using Reference.Zab;
using Reference.Zab.Reconfig;
using static Reference.Specifications.Ensembles.RandomServerLines;

namespace Reference.Specifications.Ensembles;

/// <summary>Fuzzes ensemble membership changes against the guarantees in docs/run/members.md. Each step generates a
/// random server whose config file, data directory and peers may disagree about the members.</summary>
internal sealed partial class MembershipWorld(Rules rules) : RandomWorld<MembershipWorld>, IWorld<MembershipWorld>
{
    private const string Accepted = "a reconfig is accepted", FilesWin = "files change the members",
        Stops = "a server stops for another ensemble", CopyRefused = "a copy is refused",
        Rewrites = "a server rewrites its files";

    private static readonly Zxid LoggedAt = Zxid.Of(1, 2);

    private NodeId _self;
    private ChosenBy _chosenBy;
    private ImmutableArray<ServerLine> _stored, _file;
    private Zxid _fileVersion;
    private ReconfigSettings _settings = null!;
    private NodeState _zab = null!;

    private enum Kind { Start, Request, Lead, Follow, Elect, Meet, Boot, Hear }

    /// <summary>The source of the member list in the server's data directory.</summary>
    private enum ChosenBy { ThisFile, FirstFile, EditedFiles, Request }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "reconfig", "leader learns files", "follow", "elect", "another ensemble answers", "restart",
        "other founders",
    ];

    public static IReadOnlyList<string> Goals { get; } = [Accepted, FilesWin, Stops, CopyRefused, Rewrites];

    private bool IsLogged => _chosenBy >= ChosenBy.EditedFiles;

    private bool IsCommitted => !IsLogged || _zab.Committed == LoggedAt;

    private bool IsAlone => VotersIn(_stored).SequenceEqual([_self]);

    private Zxid Version => _chosenBy == ChosenBy.Request ? LoggedAt : Zxid.Zero;

    /// <summary>The <c>server.N</c> lines that the server is expected to use (ZAB-RECONF-9).</summary>
    private ImmutableArray<ServerLine> Members =>
    [
        .. from line in (_fileVersion == Version ? _file : []).UnionBy(IsLogged ? _stored : [], line => line.Id)
           let votes = VotersIn(_stored).Contains(line.Node)
           where votes || (IsLogged ? LineOf(line.Node, _stored) is not null : line.IsObserver)
           orderby line.Id
           select line with { IsObserver = !votes },
    ];

    /// <summary>The ids of the leader and of its synchronized, voting followers.</summary>
    private IEnumerable<NodeId> Ready => _zab.Leading!.Learners
        .Where(learner => learner is { HasVote: true, Stage: LearnerStage.Serving }).Select(l => l.Id).Append(_self);

    protected override void Start() => Note(() => "each event has a server of its own");

    protected override void AddMoves(List<Move> moves)
    {
        for (var kind = (int)Kind.Request; kind < Kinds.Count; kind++) moves.Add(new(kind, 0));
    }

    protected override void Take(Move move)
    {
        DrawServer(mayBeCopy: (Kind)move.Kind == Kind.Boot);
        switch ((Kind)move.Kind)
        {
            case Kind.Request: AskForReconfig(); break;
            case Kind.Lead: LearnFiles(); break;
            case Kind.Follow: Follow(); break;
            case Kind.Elect: Elect(); break;
            case Kind.Meet: MeetOtherEnsembles(); break;
            case Kind.Boot: Boot(); break;
            case Kind.Hear: HearOtherFounders(); break;
        }
    }

    private static IEnumerable<NodeId> VotersIn(IEnumerable<ServerLine> lines) =>
        lines.Where(line => !line.IsObserver).Select(line => line.Node);

    private static ServerLine? LineOf(NodeId id, IEnumerable<ServerLine> lines) =>
        lines.FirstOrDefault(line => line.Id == id.Value);

    private static bool IsMajority(IEnumerable<NodeId> servers, IEnumerable<ServerLine> of) =>
        2 * VotersIn(of).Intersect(servers).Count() > VotersIn(of).Count();

    private static bool HaveSameRoles(IEnumerable<ServerLine> one, IEnumerable<ServerLine> other) =>
        one.Select(line => (line.Id, line.IsObserver)).SequenceEqual(other.Select(line => (line.Id, line.IsObserver)));

    private static string TextOf(IEnumerable<ServerLine> lines) => string.Join(' ', lines);

    private void DrawServer(bool mayBeCopy)
    {
        (_chosenBy, _stored) = ((ChosenBy)Dice.Below(4), Dice.Lines());
        _file = _chosenBy == ChosenBy.ThisFile || Dice.OneIn(4) ? _stored : Dice.Edited(Dice.Edited(_stored));
        if (mayBeCopy && _chosenBy != ChosenBy.ThisFile && Dice.OneIn(2))
            _file = [.. _file.Select(line => line with { Host = Dice.OneIn(4) ? Wildcard : $"copy{line.Id}" })];
        (_self, _fileVersion) = (Dice.AnyIn(_file).Node, Dice.AnyOf(Zxid.Zero, Version));
        _settings = new(_file, Parse)
        {
            EarlierLines = Dice.OneIn(4) ? [] : _stored,
            WasEdited = Dice.OneIn(4),
            AdmitsUnlisted = Dice.OneIn(3),
            StandaloneEnabled = Dice.OneIn(4),
            HasPlainPort = !Dice.OneIn(4),
            SecurePort = SecurePort,
            WhyFixed = Dice.OneIn(20) ? "it is standalone" : null,
        };
        var logged = ConfigOf(_stored) with { At = LoggedAt, Version = Version };
        var disk = new Durable(1, 1, History.Empty.Add(LoggedAt, new(default) { Members = IsLogged ? logged : null }))
        {
            Founders = _chosenBy == ChosenBy.ThisFile ? null : logged.Voters,
        };
        _zab = Peer.Recover(disk) with
        {
            Committed = Dice.OneIn(8) ? Zxid.Zero : LoggedAt,
            Connected = [.. Ids.Where(id => id != _self && !Dice.OneIn(6))],
        };
        Note(() => $"server {_self} has the file {TextOf(_file)} of version {_fileVersion}, and {_settings}");
        Note(() => $"its data folder has {TextOf(_stored)}, chosen by {_chosenBy}");
    }

    private void Lead()
    {
        var learners = _zab.Connected.Select(id =>
            new Learner(id, Dice.OneIn(8) ? LearnerStage.Promised : LearnerStage.Serving, LoggedAt, true, default, [])
            {
                HasVote = !Dice.OneIn(8),
            });
        _zab = _zab with
        {
            Phase = Phase.Broadcast,
            Leading = new(1, 1, [.. learners], [], [], default, LoggedAt),
            FixedPeers = Dice.OneIn(12) ? _zab.Connected : [],
        };
        Note(() => $"it leads {string.Join(',', Ready)}, and has links to {string.Join(',', _zab.Connected)}");
    }

    private Peer PeerAt(NodeId id)
    {
        var file = ConfigOf(_file);
        return rules.New<Peer>(new PeerSettings(id, file.Voters)
        {
            Observers = file.Observers,
            Addresses = file.Addresses,
            Version = _fileVersion,
        });
    }

    private Step<ReconfigState, ReconfigEffect> Give(
        ReconfigInput input, ReconfigState? state = null, NodeId? at = null)
    {
        var core = rules.New<Reconfigurer>(PeerAt(at ?? _self), _settings);
        var step = core.Take(state ?? core.Initial, input);
        Note(() => $"server {at ?? _self} acts: {string.Join(", ", step.Effects)}");
        Pin(input, step.Effects);
        return step;
    }

    private void CheckProposal(string rule, ProposeChange change, ImmutableArray<ServerLine> lines, Zxid version)
    {
        Require(rule, "clients read the new lines and their version",
            change.Text == string.Concat(lines.Select(line => $"{line}\n")) + $"version={version.Value:x}");
        var joint = PeerAt(_self).Take(_zab, new Proposed(new(default) { Members = change.Wanted })).Effects
            .Select(effect => ((effect as Persist)?.Write as Append)?.Txn.Members).OfType<MemberConfig>()
            .FirstOrDefault();
        Require(rule, "the log gets the new lines and their version, in a joint configuration with the old voters",
            joint is { IsJoint: true } && joint.Version == version && joint.Voters.SetEquals(VotersIn(lines))
            && joint.Former.SetEquals(VotersIn(_stored)) && joint.Founders.SetEquals(VotersIn(_stored))
            && joint.Voters.Union(joint.Observers).Select(Logged).SequenceEqual(lines));
        Require(rule, "the leader and the voters that leave can be reached until the change is committed", Members
            .Where(old => (!old.IsObserver || old.Node == _self) && LineOf(old.Node, lines) is null)
            .All(old => Logged(old.Node)?.Host == old.Host));

        ServerLine? Logged(NodeId id) => Parse(new(id, joint?.Addresses.GetValueOrDefault(id) ?? ""));
    }
}
