using System.Text;
using Reference.Checking;
using Reference.Worlds.Nodes;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Worlds.Ensembles;

/// <summary>A single voter runs from its config file, while an operator sends it good and bad <c>reconfig</c> requests,
/// kills it, wipes its data, or copies its data to another host. Port moves and file writes take time.</summary>
/// <remarks>The server isn't killed after its data was wiped. Its config file could then have the same version as a
/// newer logged configuration, and would override the logged addresses (ZAB-RECONF-9).</remarks>
internal sealed partial record ConfigFileWorld : IWorld<ConfigFileWorld>
{
    private const int Start = 0, Request = 1, Persist = 2, Work = 3, Kill = 4, Wipe = 5, Copy = 6;
    private const ulong Moved = 1, Refused = 2, VersionRepeated = 4, CopyRefused = 8, CopyRuns = 16;
    private const string OtherHost = "b";

    private static readonly ServerLine Plain = Line(1, 1, (null, 11)), TlsOnly = Line(1, 1, null);

    /// <summary>The operator moves either port, omits the client port, or demotes the only voter. Or it adds a second
    /// server: at a free address, at the new quorum port of the first, or as a voter that isn't running.</summary>
    private static readonly ImmutableArray<ServerLine> Requests =
    [
        Line(1, 1, ("a", 12)), Line(1, 2, (null, 11)), TlsOnly, TlsOnly with { IsObserver = true },
        Line(2, 3, null) with { IsObserver = true }, Line(2, 2, null) with { IsObserver = true }, Line(2, 3, null),
    ];

    private static readonly ImmutableArray<ServerLine> Known =
        [.. Requests.Add(Plain).SelectMany(line => new[] { line, line with { Host = OtherHost } })];

    public ConfigFileWorld(Func<Peer, ReconfigSettings, Reconfigurer> make, int requests, int faults) =>
        (Make, RequestsLeft, FaultsLeft) = (make, requests, faults);

    public static IReadOnlyList<string> Kinds { get; } =
        ["start", "reconfig", "disk writes", "host works", "!killed", "!data wiped", "!data copied to another host"];

    public static IReadOnlyList<string> Goals { get; } =
    [
        "a client port moves", "a reconfig is refused", "a reconfig gets the version of the config file",
        "a copy is refused", "a copy runs",
    ];

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken { get; private init; }

    [NotInFingerprint("it says how a state was reached")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    [NotInFingerprint("the same in every state of a run")]
    private Func<Peer, ReconfigSettings, Reconfigurer> Make { get; }

    private int RequestsLeft { get; init; }

    private int FaultsLeft { get; init; }

    private bool WasWiped { get; init; }

    /// <summary>The config file, or null before the first start.</summary>
    private ConfigFile? File { get; init; }

    private Durable Disk { get; init; } = Durable.Empty;

    /// <summary>The running server, or null while it is down.</summary>
    private Process? Server { get; init; }

    /// <summary>The lines that the operator expects: those of the last confirmed reconfig, or of the config file that
    /// the operator has set up since.</summary>
    private ImmutableArray<ServerLine> Expected { get; init; } = [];

    /// <summary>The zxid of the last confirmed reconfig.</summary>
    private Zxid Confirmed { get; init; }

    private PeerNode Node => PeerNode.On(Disk) with { Pending = Server!.Writes };

    private bool IsIdle => Server is { Writes.IsEmpty: true, Jobs.IsEmpty: true };

    public void Moves(List<Move> moves)
    {
        if (Server is null)
        {
            moves.Add(new(Start, 0));
            if (File is null) moves.Add(new(Start, 0, 0, 1));
            return;
        }
        if (!Server.Writes.IsEmpty) moves.Add(new(Persist, 0));
        if (!Server.Jobs.IsEmpty) moves.Add(new(Work, 0));
        for (var i = 0; RequestsLeft > 0 && Server.Zab.IsEstablished && i < Requests.Length; i++)
            moves.Add(new(Request, 0, 0, i));
        if (FaultsLeft == 0) return;
        if (!WasWiped) moves.Add(new(Kill, 0));
        if (!IsIdle || Confirmed == Zxid.Zero) return;
        moves.Add(new(Wipe, 0));
        // With the detail 1, the operator puts the version of the configuration into the copy's config file.
        if (Expected.All(line => line.Host != OtherHost) && !WasWiped)
            moves.AddRange([new(Copy, 0), new(Copy, 0, 0, 1)]);
    }

    public ConfigFileWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var world = this with { Trail = [move.Name(Kinds)] };
        if (move.Kind >= Kill) world = world with { FaultsLeft = FaultsLeft - 1, Server = null };
        world = move.Kind switch
        {
            Start when File is null => world.With(new([move.Detail == 0 ? Plain : TlsOnly], Zxid.Zero, null)).Boot(),
            Start => world.Boot(),
            Request => (world with { RequestsLeft = RequestsLeft - 1 }).Ask(Requests[move.Detail]),
            Persist => world.FinishWrites(),
            Work => (world with { Server = Server! with { Jobs = Server.Jobs.RemoveAt(0) } }).Do(Server.Jobs[0]),
            Wipe => world with { Disk = Durable.Empty, Confirmed = Zxid.Zero, WasWiped = true },
            Copy => world.With(File! with
            {
                Lines = [.. File.Lines.Select(line => line with { Host = OtherHost })],
                Version = move.Detail == 1 ? File.Version : Zxid.Zero,
            }),
            _ => world,
        };
        return world.IsIdle ? world.CheckPortsAndFile() : world;
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(RequestsLeft);
        f.Add(FaultsLeft);
        f.Add(WasWiped);
        f.Add(File);
        f.Add(Disk);
        f.Add(Server);
        f.AddAll(Expected);
        f.Add(Confirmed);
        return f.Value;
    }

    private static ServerLine Line(int id, int port, (string?, int)? client) =>
        new($"{ServerLine.Prefix}{id}", id, "a", port, IsObserver: false, client);

    private static ServerLine? Parse(KeyValuePair<NodeId, string> address) =>
        Known.FirstOrDefault(line => line.Node == address.Key && line.Value == address.Value);

    private static string TextOf(IEnumerable<ServerLine> lines) => string.Concat(lines.Select(line => $"{line}\n"));

    private static ImmutableArray<ServerLine> LinesIn(string text) =>
        [.. text.Split('\n')[..^1].Select(shown => Known.First(line => $"{line}" == shown))];

    private ConfigFileWorld With(ConfigFile file) => this with { File = file, Expected = file.Lines };

    private Reconfigurer RulesFor(ConfigFile file)
    {
        var observers = file.Lines.Where(line => line.IsObserver).Select(line => line.Node);
        var zab = new Peer(new(new(1), [new(1)])
        {
            Observers = [.. observers],
            Addresses = file.Lines.ToImmutableSortedDictionary(line => line.Node, line => line.Value),
            Version = file.Version,
        });
        return Make(zab, new(file.Lines, Parse)
        {
            StandaloneEnabled = false,
            HasPlainPort = file.PlainPort is not null,
            SecurePort = file.PlainPort is null ? 13 : null,
            WhyFixed = null,
        });
    }

    private ConfigFileWorld Boot()
    {
        var rules = RulesFor(File!);
        if (rules.Take(rules.Initial, new FolderRead(Disk)).Effects is [RefuseStart refusal])
            return this with { Trail = Trail.And($"the data {refusal.Why}"), Reached = Reached | CopyRefused };
        var server = new Process(File!, Peer.Recover(Disk), rules.Initial, [], [], "", File!.PlainPort);
        return (this with { Server = server }).Take(new Started());
    }

    private ConfigFileWorld Ask(ServerLine line)
    {
        var request = new ReconfigRequested(Server!.Zab, [line], [], null, -1) { SyntaxError = null, Uncertified = [] };
        var decision = RulesFor(Server.File).Take(Server.Reconfig, request).Effects.Single();
        var world = this with { Trail = Trail.And($"{line}: {(decision as RefuseChange)?.Why ?? "accepted"}") };
        if (decision is not ProposeChange change) return world with { Reached = Reached | Refused };

        world = world.Take(new Proposed(new(Encoding.UTF8.GetBytes(change.Text)) { Members = change.Wanted }));
        var (version, asked) = (world.Server!.Zab.LastZxid, Expected.RemoveAll(old => old.Id == line.Id).Add(line));
        return (world with { Reached = Reached | (version == Server.File.Version ? VersionRepeated : 0) })
            .Check(ReconfigInvariants.AcceptedLinesCanRun, (asked, Server.ClientPort is null))
            .Check(ReconfigInvariants.ServersFollowTheirLines,
                ($"{TextOf(asked.OrderBy(one => one.Id))}version={version.Value:x}", change.Text));
    }

    private ConfigFileWorld FinishWrites()
    {
        var count = Server!.Writes.Count;
        return (this with { Disk = Node.AfterWrites(count).Disk, Server = Server with { Writes = [] } })
            .Take(new Persisted(count));
    }

    /// <summary>Gives ZAB an input, and reports ZAB's new state to the reconfig rules, as a real server does.</summary>
    private ConfigFileWorld Take(Input input)
    {
        var rules = RulesFor(Server!.File);
        var step = rules.Zab.Take(Server.Zab, input);
        var node = step.Effects.Aggregate(Node, (before, effect) => before.After(effect, (_, _) => { }, _ => { }));
        var (reconfig, effects, _) = rules.Take(Server.Reconfig,
            new ZabChanged(step.State, step.State.IsEstablished, HasStoredFounders: Disk.History.Members is not null));
        var own = effects.OfType<KeepLinks>().Select(links => links.Contacts[0]).FirstOrDefault();
        var server = Server with
        {
            Zab = step.State,
            Reconfig = reconfig,
            Writes = node.Pending,
            Jobs = Server.Jobs.AddRange(effects.Where(effect => effect is MoveClientPort or WriteConfigFiles)),
            QuorumAddress = own is null ? Server.QuorumAddress : $"{own.Host}:{own.Port}",
        };
        return step.Effects.OfType<Deliver>().Aggregate(this with { Server = server }, (w, done) => w.Confirm(done));
    }

    private ConfigFileWorld Confirm(Deliver done) => done.Zxid > Confirmed && !done.Txn.Bytes.IsEmpty
        ? this with { Confirmed = done.Zxid, Expected = LinesIn(Encoding.UTF8.GetString(done.Txn.Bytes.Span)) }
        : this;

    private ConfigFileWorld Do(ReconfigEffect job) => job switch
    {
        MoveClientPort e => this with { Server = Server! with { ClientPort = e.Port }, Reached = Reached | Moved },
        WriteConfigFiles(var members, _, var client) => this with
        {
            File = new([.. ServerLine.AllOf(members, Parse)], members.Version, client?.Port ?? File!.ClientPort),
        },
        _ => throw new ArgumentOutOfRangeException(nameof(job), job, "no simulated host knows this"),
    };

    /// <summary>A line without a client port leaves that port where it was, also after a restart.</summary>
    private ConfigFileWorld CheckPortsAndFile()
    {
        var (own, invariant) = (Expected[0], ReconfigInvariants.ServersFollowTheirLines);
        var clientPort = own.Client?.Port ?? File!.PlainPort;
        return (this with { Reached = Reached | (own.Host == OtherHost ? CopyRuns : 0) })
            .Check(invariant, ($"{own.Host}:{own.Port};{clientPort}", $"{Server!.QuorumAddress};{Server.ClientPort}"))
            .Check(invariant, (TextOf(Expected), TextOf(File!.Lines)));
    }

    private ConfigFileWorld Check<T>(Invariant<T> invariant, T facts) => Broken is not null || invariant.Holds(facts)
        ? this
        : this with { Broken = new(invariant.Rule, invariant.Claim, $"{facts}".ReplaceLineEndings(" ")) };

    /// <param name="Lines">The <c>server.N</c> lines, beginning with the server's own.</param>
    /// <param name="Version">The version in the name of the dynamic config file.</param>
    /// <param name="ClientPort">The key <c>clientPort</c>.</param>
    private sealed partial record ConfigFile(ImmutableArray<ServerLine> Lines, Zxid Version, int? ClientPort)
        : IFingerprinted
    {
        public int? PlainPort => Lines[0].Client?.Port ?? ClientPort;
    }

    /// <param name="File">The config file as it was when the server started.</param>
    /// <param name="Zab">The state of ZAB.</param>
    /// <param name="Reconfig">The state of the reconfig rules.</param>
    /// <param name="Writes">The disk writes in flight.</param>
    /// <param name="Jobs">The port moves and file writes that the host has yet to carry out.</param>
    /// <param name="QuorumAddress">Where the server listens for peers.</param>
    /// <param name="ClientPort">The open plaintext port, or null if the server has only TLS.</param>
    private sealed partial record Process(ConfigFile File, NodeState Zab, ReconfigState Reconfig,
        Sequence<Write> Writes, ImmutableArray<ReconfigEffect> Jobs, string QuorumAddress, int? ClientPort)
        : IFingerprinted;
}
