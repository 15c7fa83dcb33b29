using Reference.Deterministic.Scheduling;
using Reference.Hosting;

namespace Reference.Deterministic.Machines;

/// <summary>The disk of a simulated machine. Its flushes take simulated time, and it can fill up, hang, crawl or fail.
/// </summary>
internal class Disk(Scheduler scheduler, IClock clock) : MemoryDisk(clock), IDisk, IFaultableDevice
{
    /// <summary>The size that a disk with limited space reports, and from which a broker derives its reserve.</summary>
    public const int TotalBytes = 512 * 1024;

    private const int MinFlushUs = 100, MaxFlushUs = 3000, SlowUs = 50_000, StallUs = 1_600_000;
    private const int InputOutputError = 5;

    private (string Prefix, Task Until) _hang = ("", Task.CompletedTask);
    private (Func<string, CallKind, bool> Hits, int MaxUs, Task Until) _crawl =
        ((_, _) => false, 0, Task.CompletedTask);
    private readonly List<(Process Process, Task Done)> _flushes = [];
    private (string Mount, long Bytes)? _limit;
    private long _flushesBegun;
    private Task _stall = Task.CompletedTask;
    private Task? _ofThisCall;
    private bool _failsThisCall, _crawlsThisCall;

    public bool IsDisk => true;

    public bool SimulatesStalls => scheduler.Threads is not null;

    bool IDisk.SimulatesStalls => SimulatesStalls;

    /// <summary>Whether calls may block at this moment.</summary>
    public bool IsSlow => !_hang.Until.IsCompleted || !_crawl.Until.IsCompleted;

    /// <summary>The top folders that stand for separate disks, and so hang separately.</summary>
    public IReadOnlyList<string> Mounts { get; init; } = [""];

    /// <summary>Whether the disk is full. On a full disk, every write that would make a file longer fails.</summary>
    public bool IsFull { get; set; }

    /// <summary>Whether servers can ask for the free space. It runs out only after <see cref="Fill"/>.</summary>
    public bool HasLimitedSpace { get; set; }

    /// <summary>A part of the paths to which <see cref="IsFull"/> applies.</summary>
    public string FullFolder { get; set; } = "";

    /// <summary>The mount on which all writes fail, if there is one.</summary>
    public string? ReadOnlyMount { get; set; }

    /// <summary>How much longer than usual each asynchronous flush takes.</summary>
    public long SlownessUs { get; set; }

    /// <summary>How many writes have failed because the disk was full.</summary>
    public int Refusals { get; private set; }

    /// <summary>Counts the asynchronous flushes.</summary>
    public (int Running, long Ended) Flushes
    {
        get
        {
            _flushes.RemoveAll(flush => flush.Done.IsCompleted || flush.Process.IsDead);
            return (_flushes.Count, _flushesBegun - _flushes.Count);
        }
    }

    public void LosePower() => LosePower(scheduler.Random);

    /// <summary>Returns the content of each file.</summary>
    public Dictionary<string, byte[]> Copy() => Files.ToDictionary(path => path, BytesOf);

    /// <summary>Takes all free space of the mount that has a file. Deleting files frees some again.</summary>
    public void Fill(string path) => _limit = (MountOf(path), UsedOn(MountOf(path)));

    public void Enlarge() => _limit = null;

    public override (long Total, long Usable)? SpaceAt(string path) => !HasLimitedSpace ? null
        : (TotalBytes, _limit is var (mount, bytes) && MountOf(path) == mount ? bytes - UsedOn(mount) : TotalBytes);

    /// <summary>Replaces all files by a <see cref="Copy"/>.</summary>
    public void Restore(Dictionary<string, byte[]> files)
    {
        (var wasFull, IsFull) = (IsFull, false);
        Erase();
        foreach (var (path, bytes) in files)
        {
            CreateFolder(path[..Math.Max(0, path.LastIndexOf('/'))]);
            using var file = Open(path, create: true);
            file.Write(0, bytes.AsSpan().TrimEnd((byte)0));
            file.SetLength(bytes.Length);
            file.Flush();
        }
        FlushFolder("");
        IsFull = wasFull;
    }

    /// <summary>Holds up the asynchronous flushes that begin before a task has ended.</summary>
    public void StallFlushes(Task until) =>
        _stall = _stall.IsCompleted ? until : Substitutes.ForTask.WhenAll((Task[])[_stall, until]);

    /// <summary>Spares the flushes that haven't begun.</summary>
    public void EndStall() => _stall = Task.CompletedTask;

    /// <summary>Lets either the current call hang alone, or all later calls to its mount with it.</summary>
    public void Hang(string path, Task until)
    {
        if (scheduler.Random.Next(2) == 0) _ofThisCall = until;
        else _hang = (MountOf(path), until);
    }

    /// <summary>Either delays all calls a little, or some for longer than an event loop waits. The current call is
    /// always delayed.</summary>
    public void Crawl(Task until)
    {
        var (oneIn, maxUs) = scheduler.Random.Next(2) == 0 ? (1, SlowUs) : (scheduler.Random.Any(2, 10, 50), StallUs);
        (_crawl, _crawlsThisCall) = (((_, _) => scheduler.Random.Next(oneIn) == 0, maxUs, until), true);
    }

    /// <summary>Stalls half of the writes and flushes of the files whose path contains a name.</summary>
    public void Crawl(string name, Task until) => _crawl = ((path, kind) =>
        kind == CallKind.Stores && path.Contains(name) && scheduler.Random.Next(2) == 0, StallUs, until);

    public void Fail() => _failsThisCall = true;

    protected override bool MayChange() => scheduler.IsOnOwnThread();

    protected override int RoomFor(string path, int bytes)
    {
        var isFull = IsFull && path.Contains(FullFolder, StringComparison.Ordinal);
        if (!isFull && !(_limit is not null && SpaceAt(path)?.Usable < bytes)) return bytes;
        Refusals++;
        return scheduler.Random.Next(bytes);
    }

    protected override void BeforeCall(string path, CallKind kind = CallKind.Ordinary)
    {
        if (Begin(path, kind) is not { } delay) return;
        scheduler.Threads!.Block(delay);
        delay.GetAwaiter().GetResult();
    }

    protected override Task WaitForFlush(string path)
    {
        var done = (Begin(path, CallKind.Stores) ?? _stall) is { IsCompletedSuccessfully: false } delay
            ? FlushAfter(delay)
            : FlushTime();
        _flushes.Add((Process.Running, done));
        _flushesBegun++;
        return done;
    }

    /// <summary>Returns what a server's call has to wait for, or the error with which it ends, if anything.</summary>
    private Task? Begin(string path, CallKind kind)
    {
        if (scheduler.Calls is not { } calls || !Process.Running.IsServer) return null;
        calls.Reach(this, path, kind);
        var (own, fails, crawls) = (_ofThisCall, _failsThisCall, _crawlsThisCall);
        (_ofThisCall, _failsThisCall, _crawlsThisCall) = (null, false, false);
        fails |= kind == CallKind.Stores && ReadOnlyMount is not null && ReadOnlyMount == MountOf(path);
        if (fails) return Task.FromException(DiskException.Of(path, new IOException("EIO", InputOutputError)));
        if (!_hang.Until.IsCompleted && path.StartsWith(_hang.Prefix, StringComparison.Ordinal)) return _hang.Until;
        crawls |= !_crawl.Until.IsCompleted && _crawl.Hits(path, kind);
        return own ?? (crawls ? Process.Running.Sleep(scheduler.Random.Next(_crawl.MaxUs)) : null);
    }

    private string MountOf(string path) => Mounts.First(mount => path.StartsWith(mount, StringComparison.Ordinal));

    private long UsedOn(string mount) =>
        Files.Where(path => MountOf(path) == mount).Select(Find).Sum(file => Math.Max(file.Used, file.Reserved));

    private async Task FlushAfter(Task delay)
    {
        await delay;
        await FlushTime();
    }

    private Task FlushTime() => Process.Running.Await(new(CallbackCause.Flush, Process.Running.Machine), SlownessUs,
        scheduler.Random.Next(MinFlushUs, MaxFlushUs));
}
