namespace Reference.Schedules;

/// <summary>The statements of one task. They are a list of immutable nodes, so that reading them is no step.</summary>
internal sealed record Script(Statement First, Script? Rest)
{
    public override string ToString() => Rest is null ? First.Name : $"{First.Name}; {Rest}";
}

/// <summary>Up to three tasks with a few statements each, and a test that ends their waits and collects what they have
/// seen. No such program deadlocks or throws.</summary>
internal sealed record GeneratedProgram(Script One, Script? Two, Script? Three, Script? Main)
{
    public bool IsLong { get; private init; }

    /// <summary>The programs that remain if one statement is left out.</summary>
    public IEnumerable<GeneratedProgram> Smaller =>
        from task in Tasks.Index()
        from left in Enumerable.Range(0, task.Item.Length)
        let rest = Tasks.Select((own, at) => at == task.Index ? [.. own[..left], .. own[(left + 1)..]] : own)
            .Where(own => own.Length > 0).ToArray()
        where rest.Length > 1
        select Of(rest);

    /// <summary>The programs in which one statement races only with one of the test itself. Smaller still is such a
    /// program whose only tasks are those that the statement starts.</summary>
    public IEnumerable<GeneratedProgram> Smallest => Two is not null ? Pairs
        : One.First is { RunAsync: null, Release: not null } ? [] : [this with { IsInline = true }];

    private IEnumerable<GeneratedProgram> Pairs =>
        from one in Tasks.SelectMany(task => task)
        from other in Tasks.Where(task => !task.Contains(one)).SelectMany(task => task)
        where one.Release is not null || other is { Release: null, RunAsync: null }
        select new GeneratedProgram(new(one, null), null, null, ScriptOf([one.Release ?? other]))
        {
            IsLong = one.IsLong || other.IsLong,
        };

    public bool IsInline { get; private init; }

    private Statement[][] Tasks { get; init; } = [];

    public static GeneratedProgram Of(int seed)
    {
        var random = new Random(seed);
        var families = random.GetItems(Statements.Families, random.Next(3) == 0 ? 2 : 1);
        Statement[] statements = [.. families.SelectMany(family => family)];
        var hasThree = random.Next(6) == 0;
        return Of([.. Enumerable.Range(0, hasThree ? 3 : 2)
            .Select(_ => random.GetItems(statements, hasThree ? 1 : random.Next(1, 3)))]);
    }

    /// <summary>The tasks are sorted, so that two programs differ in more than their order.</summary>
    private static GeneratedProgram Of(Statement[][] tasks)
    {
        tasks = [.. tasks.OrderBy(task => $"{ScriptOf(task)}", StringComparer.Ordinal)];
        var all = tasks.SelectMany(task => task).ToList();
        var releases = ScriptOf(all.Select(statement => statement.Release).OfType<Statement>().Distinct());
        return new(ScriptOf(tasks[0])!, ScriptOf(tasks[1]), tasks.Length > 2 ? ScriptOf(tasks[2]) : null, releases)
        {
            Tasks = tasks,
            IsLong = all.Exists(statement => statement.IsLong),
        };
    }

    /// <param name="pause">Runs before each statement, to vary the order of real threads.</param>
    public async Task<string> RunAsync(Action? pause = null)
    {
        var shared = new Shared();
        var one = IsInline ? RunAsync(One, shared, 1, pause) : Task.Run(() => RunAsync(One, shared, 1, pause));
        var two = Two is null ? null : Task.Run(() => RunAsync(Two, shared, 2, pause));
        var three = Three is null ? null : Task.Run(() => RunAsync(Three, shared, 3, pause));
        var main = Main is null ? "" : await RunAsync(Main, shared, 4, pause);
        var all = two is null ? Task.WhenAll(one)
            : three is null ? Task.WhenAll(one, two) : Task.WhenAll(one, two, three);
        return $"{string.Join('|', await all)}|{main} X={shared.X} Y={shared.Y}";
    }

    public override string ToString() => (IsInline ? "inline " : "")
        + string.Join(" || ", new[] { One, Two, Three }.OfType<Script>()) + (Main is null ? "" : $" || test: {Main}");

    private static Script? ScriptOf(IEnumerable<Statement> statements) =>
        statements.Reverse().Aggregate((Script?)null, (rest, statement) => new(statement, rest));

    private static async Task<string> RunAsync(Script? script, Shared shared, int task, Action? pause)
    {
        var seen = "";
        for (; script is not null; script = script.Rest)
        {
            pause?.Invoke();
            try
            {
                var (run, runAsync) = (script.First.Run, script.First.RunAsync);
                var value = run is null ? await runAsync!(shared, task) : run(shared, task);
                seen += $"{value},";
            }
            catch (Exception error) when (error is InvalidOperationException or OperationCanceledException
                or SemaphoreFullException)
            {
                seen += "throws,";
            }
        }
        return seen;
    }
}
