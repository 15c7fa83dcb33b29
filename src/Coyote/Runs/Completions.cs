using Reference.Coyote.Steps;

namespace Reference.Coyote.Runs;

/// <summary>The tasks of one run. They complete inside uninstrumented BCL code, so they are polled after each
/// step.</summary>
internal sealed class Completions
{
    private const int NoStep = -1;

    private readonly Dictionary<Task, int> _completedIn = [];
    private readonly Dictionary<Task, Task[]> _parts = [];
    private readonly HashSet<Task> _racing = [];
    private readonly List<Task> _pending = [];
    private readonly List<(Task Part, Task Any)> _contests = [];

    /// <summary>How a completion uses .NET's objects, once a call such as <c>WaitAny</c> has tied them to tasks.
    /// </summary>
    public Use? LibraryUse { get; private set; }

    public void Tie(Use use) => LibraryUse = LibraryUse == Use.Write ? Use.Write : use;

    /// <summary>Marks a task whose completion races with a token or a timer, whose callbacks are BCL code. The
    /// completion may take several steps to propagate, so all later BCL steps race with them too.</summary>
    public void Race(Execution run, Task task)
    {
        Watch(run, task);
        _racing.Add(task);
        if (task.IsCompleted) Tie(Use.Read);
        foreach (var part in PartsOf(task)) Race(run, part);
    }

    public void Watch(Execution run, Task task)
    {
        if (!_completedIn.TryAdd(task, NoStep) || task.IsCompleted) return;
        _ = run.LocationOf(task);
        _pending.Add(task);
    }

    public bool Knows(Task task) => _completedIn.ContainsKey(task);

    /// <summary>Treats a <c>WhenAll</c> task as its inner tasks, so that they can complete in any order. It is also
    /// tracked itself, because it may complete a few steps after the last one.</summary>
    public void Combine(Task all, Task[] parts)
    {
        if (!parts.Contains(all)) _parts[all] = parts;
    }

    /// <summary>The task of <c>WhenAny</c> depends on which of its parts completes first.</summary>
    public void Contest(Execution run, Task any, IEnumerable<Task> parts)
    {
        foreach (var part in parts)
        {
            Read(run, part, Use.Read);
            if (_parts.TryGetValue(part, out var inner)) Contest(run, any, inner);
            else if (_completedIn.ContainsKey(part)) _contests.Add((part, any));
            else Tie(Use.Write);
        }
    }

    public void NoteCompleted(Execution run) => _pending.RemoveAll(task =>
    {
        if (!task.IsCompleted) return false;
        _completedIn[task] = run.Steps.Count - 1;
        run.Touch(run.LocationOf(task), Use.Write);
        foreach (var (_, any) in _contests.Where(contest => contest.Part == task))
            run.Touch(run.LocationOf(any, part: 1), Use.Write);
        if (_racing.Contains(task))
        {
            run.Touch(Location.Library, Use.Read);
            Tie(Use.Read);
        }
        if (!task.IsCompletedSuccessfully) run.Touch(Location.Failures, Use.Write);
        return true;
    });

    /// <summary>Records a read of a task's completion status.</summary>
    public void Read(Execution run, Task? task, Use use)
    {
        foreach (var touch in TouchesOf(run, task, use)) run.Touch(touch.Location, touch.Use);
    }

    public IEnumerable<Touch> TouchesOf(Execution run, Task? task, Use use) =>
        task is not null && Knows(task)
            ? [new(run.LocationOf(task), use), .. PartsOf(task).SelectMany(part => TouchesOf(run, part, use))]
            : [new(Location.Library, Use.Scan), new(Location.Progress, Use.Write)];

    /// <summary>Returns the steps that have completed a task or its parts.</summary>
    public IEnumerable<int> CausesOf(Task task) => PartsOf(task).SelectMany(CausesOf)
        .Append(_completedIn.GetValueOrDefault(task, NoStep)).Where(step => step != NoStep);

    private Task[] PartsOf(Task task) => _parts.GetValueOrDefault(task, []);
}
