namespace Reference.Coyote.Steps;

/// <summary>What a call into code that isn't rewritten may do to state that other tasks see.</summary>
[Flags]
internal enum Reach
{
    None = 0,

    /// <summary>Starts a task or a thread.</summary>
    Starts = 1 << 0,

    /// <summary>Completes the task of an async method.</summary>
    Completes = 1 << 1,

    /// <summary>Asks whether an <c>await</c> can go on at once.</summary>
    Awaits = 1 << 2,

    /// <summary>Blocks until its target, a task or a thread, has ended.</summary>
    Joins = 1 << 3,

    /// <summary>Uses a lock, whose replacement announces its own steps.</summary>
    Locks = 1 << 4,

    /// <summary>Reads only its target.</summary>
    ReadsTarget = 1 << 5,

    WritesTarget = 1 << 6,

    /// <summary>Reads what a <c>ref</c> or a span points at.</summary>
    ReadsReference = 1 << 7,

    WritesReference = 1 << 8,

    /// <summary>Returns a <c>ref</c> or a span that points into an array or an object of .NET.</summary>
    ReturnsReference = 1 << 9,

    /// <summary>Returns a <c>ref</c> or a span that reaches the neighbours of its argument.</summary>
    MovesReference = 1 << 10,

    /// <summary>Reads any array or collection.</summary>
    Scans = 1 << 11,

    /// <summary>May change any array or BCL object.</summary>
    Library = 1 << 12,

    /// <summary>Lets a task's completion race with something else, such as a token.</summary>
    WatchesTasks = 1 << 13,

    /// <summary>Makes the order in which tasks complete matter, as <c>WaitAny</c> does.</summary>
    OrdersTasks = 1 << 14,

    /// <summary>May change anything, also the fields of the test's own objects.</summary>
    Anything = 1 << 15,

    /// <summary>Changes something each time, so a loop around it doesn't poll.</summary>
    Advances = 1 << 16,

    /// <summary>The target is the type that declares the method, or the object if the method is abstract. Only the run
    /// knows whether it is rewritten.</summary>
    NamesType = 1 << 17,

    /// <summary>A random run has no other scheduling point at this call.</summary>
    NeedsSwitch = 1 << 18,

    /// <summary>The target is a <c>TaskCompletionSource</c>.</summary>
    Promises = 1 << 19,
}
