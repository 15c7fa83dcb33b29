namespace Reference.Coyote.Steps;

/// <summary>How a step uses a location.</summary>
internal enum Use
{
    Read,
    Write,

    /// <summary>Changes one array or collection, of all that <see cref="Location.Library"/> stands for.</summary>
    Change,

    /// <summary>Reads any array or collection.</summary>
    Scan,

    /// <summary>Awaits a task that hasn't completed.</summary>
    Await,

    /// <summary>Takes a lock, after waiting until it is free.</summary>
    Take,
    Release,
}

/// <summary>A field, an element, or a whole object such as a lock.</summary>
/// <param name="Owner">Objects are numbered on first access, so two runs agree only until they diverge.</param>
internal readonly record struct Location(int Owner, int Part = 0)
{
    public const int Statics = 3, FirstObject = 4;

    /// <summary>Nearly every step reads this, so a call that might do anything writes it.</summary>
    public static readonly Location Anything = new(0);

    /// <summary>All arrays and all BCL objects.</summary>
    public static readonly Location Library = new(1);

    /// <summary>Which threads and tasks have started or ended. A step that may change this reads the location, since
    /// such steps commute. One that depends on it, as a look at an unknown task does, writes it.</summary>
    public static readonly Location Progress = new(2);

    /// <summary>The time and all timers. To set or stop one is a write, because it may keep the clock from reaching a
    /// later one. To dispose of one that isn't set is a <see cref="Use.Change"/>.</summary>
    public static readonly Location Timers = new(2, 1);

    /// <summary>The order in which tasks fail, since <c>WhenAll</c> throws the exception that came first.</summary>
    public static readonly Location Failures = new(2, 2);

    /// <summary>Which threads wait, and which timers are calling back. The clock depends on this, and uses it in the
    /// same way as <see cref="Progress"/>.</summary>
    public static readonly Location Waits = new(2, 3);

    public bool IsWide => this == Anything || this == Library;
}

internal readonly record struct Touch(Location Location, Use Use)
{
    /// <summary>Whether the order of two uses of one location can matter.</summary>
    public static bool Conflict(Use one, Use other) =>
        one is Use.Write or Use.Take or Use.Release || other is Use.Write or Use.Take or Use.Release
        || (one, other) is (Use.Change, Use.Scan) or (Use.Scan, Use.Change);
}

/// <summary>What one thread does between two decisions.</summary>
/// <param name="decision">The number of the decision that has chosen the thread, or -1 at the start.</param>
/// <param name="knownOwners">The objects with smaller numbers were met before the step.</param>
internal sealed class Step(int thread, int decision, int knownOwners)
{
    public int Thread => thread;

    public int Decision => decision;

    public int KnownOwners => knownOwners;

    public HashSet<Touch> Touches { get; } = [];

    /// <summary>The steps of other threads that have started this one, woken it, or completed what it waited for.
    /// </summary>
    public List<int> Causes { get; } = [];

    /// <summary>The accesses before which the thread couldn't stop, because it may have held a real lock.</summary>
    public int MissedPoints { get; set; }

    /// <summary>Whether the thread has nothing left to do but complete tasks, and run their continuations.</summary>
    public bool IsTail { get; set; }
}
