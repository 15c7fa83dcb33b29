using Microsoft.AspNetCore.Components;
using Reference.Checking;
using Reference.Page.Interop;
using Reference.Page.Playing;
using Reference.Worlds.Running;

namespace Reference.Page.Running;

public sealed partial class RunningView
{
    private const string FirstStory = "a-write-is-committed";

    /// <summary>A cluster opens at this time, shortly before its first commit, so that there is something to
    /// see.</summary>
    private const int OpeningMs = 2200;

    /// <summary>The rings of sessions are drawn anew this often.</summary>
    private const int RedrawMs = 250;

    private static readonly (string World, string Name)[] Tabs =
        [(Recording.Zab, "ZooKeeper"), (Recording.Partition, "Partitions"), (Recording.Group, "Groups")];

    private static readonly (double Speed, string Label)[] Speeds =
        [(0.25, "¼"), (0.5, "½"), (1, "1×"), (2, "2×"), (4, "4×")];

    /// <summary>The reader's speed outlasts a pause and a change of cluster.</summary>
    private static double _speed = 1;

    private Picture _picture = null!;

    [Parameter, EditorRequired] public Recording Recording { get; set; } = null!;

    [Parameter] public EventCallback OnPause { get; set; }

    private string About => Recording.World switch
    {
        Recording.Zab => "Three servers elect a leader and commit writes with ZAB, ZooKeeper's protocol.",
        Recording.FiveServers => "Five servers elect a leader, by ZooKeeper's rule or by ours.",
        Recording.Partition => "Three Kafka brokers copy one log, and a controller picks their leader.",
        Recording.Group => "Three Kafka consumers share six partitions, and a coordinator keeps track.",
        Recording.TwoGroups => "Two groups read four partitions: a classic one, and one of the consumer protocol.",
        Recording.Transactions => "A Kafka producer writes to two partitions, and a consumer gets both or neither.",
        _ => "A worker and a watcher keep their sessions with ZooKeeper alive.",
    };

    private string Victim => Recording.World switch
    {
        Recording.Zab or Recording.FiveServers => "a server",
        Recording.Partition => "a broker",
        Recording.Group or Recording.TwoGroups => "a member",
        Recording.Transactions => "the producer",
        _ => "a client",
    };

    /// <summary>The node that the buttons kill or cut off: the leader, or else the first node that can fail.</summary>
    private int Target
    {
        get
        {
            var leader = HasLeader ? FirstNode(node => node is { Role: NodeRole.Leader, Side: 0 }) : 0;
            return leader > 0 ? leader : FirstNode(node => node.Role != NodeRole.Down);
        }
    }

    private bool HasLeader => Recording.World is Recording.Zab or Recording.FiveServers or Recording.Partition;

    private string TargetName =>
        HasLeader && (Target == 0 || _picture.Nodes[Target - 1].Role == NodeRole.Leader) ? "the leader" : Victim;

    private int FirstDown => FirstNode(node => node.Role == NodeRole.Down);

    private bool IsCut => FirstNode(node => node.Side != 0) > 0 || _picture.Links.Any(link => link.IsCut);

    public static string AddressOf(string world) => world == Recording.Zab ? "#play" : $"#run?world={world}";

    /// <exception cref="InvalidDataException">No cluster has this name.</exception>
    public static Recording Start(string world)
    {
        var recording = new Recording(world);
        recording.RunUntil(OpeningMs);
        return recording;
    }

    protected override void OnInitialized() => _picture = Recording.Draw();

    protected override void OnAfterRender(bool firstRender)
    {
        if (!firstRender) return;
        Browser.OnKey(OnKey);
        Browser.OnShare(() => Player.AddressOf(Recording));
        StartClock();
    }

    private int FirstNode(Func<NodePicture, bool> which)
    {
        for (var node = 1; node <= _picture.Nodes.Length; node++)
            if (Recording.MayFail(node) && which(_picture.Nodes[node - 1])) return node;
        return 0;
    }

    private string? ActionAt(int node) =>
        !Recording.MayFail(node) ? null : _picture.Nodes[node - 1].Role == NodeRole.Down ? "Restart" : "Kill";

    private void StartClock() => Browser.StartClock(Recording.NowMs, double.PositiveInfinity, _speed, nowMs =>
    {
        Recording.RunUntil((long)nowMs);
        _picture = Recording.Draw();
        StateHasChanged();
        return Math.Min(Recording.NextMs, nowMs + RedrawMs);
    });

    private bool OnKey(string key, string focused)
    {
        switch (key.ToUpperInvariant())
        {
            case " " or "ARROWLEFT" or "?": _ = Pause(); return true;
            case "W": Write(); break;
            case "K": Kill(); break;
            case "R": Restart(); break;
            case "C": CutOrHeal(); break;
            default: return false;
        }
        StateHasChanged();
        return true;
    }

    private Task Pause() => OnPause.InvokeAsync();

    private void SetSpeed(double speed)
    {
        _speed = speed;
        Recording.RunUntil((long)Browser.ReadClock());
        StartClock();
    }

    private void Write() => Do(Deed.Write.At());

    private void Kill() => Do(Deed.Kill.At(Target));

    private void Restart() => Do(Deed.Restart.At(FirstDown));

    private void CutOrHeal() => Do(IsCut ? Deed.Heal.At() : Deed.CutOff.At(Target));

    private void Toggle(int node) =>
        Do((_picture.Nodes[node - 1].Role == NodeRole.Down ? Deed.Restart : Deed.Kill).At(node));

    private void Do(Move deed)
    {
        Recording.RunUntil((long)Browser.ReadClock());
        Recording.Do(deed);
        _picture = Recording.Draw();
        StartClock();
    }
}
