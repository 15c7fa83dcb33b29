namespace Reference.Schedules;

/// <summary>The statements of one task. They are a list of immutable nodes, so that reading them is no step.</summary>
internal sealed record Script(Statement First, Script? Rest)
{
    public override string ToString() => Rest is null ? First.Name : $"{First.Name}; {Rest}";
}

/// <summary>Two or three tasks with a few statements each, and a test that ends their waits and collects what they have
/// seen. No such program deadlocks or throws.</summary>
internal sealed record GeneratedProgram(Script One, Script Two, Script? Three, Script? Main)
{
    public bool IsLong { get; private init; }

    /// <summary>The tasks are sorted, so that two programs differ in more than their order.</summary>
    public static GeneratedProgram Of(int seed)
    {
        var random = new Random(seed);
        var families = random.GetItems(Statements.Families, random.Next(3) == 0 ? 2 : 1);
        Statement[] statements = [.. families.SelectMany(family => family)];
        var hasThree = random.Next(6) == 0;
        Statement[][] tasks = [.. Enumerable.Range(0, hasThree ? 3 : 2)
            .Select(_ => random.GetItems(statements, hasThree ? 1 : random.Next(1, 3)))
            .OrderBy(task => $"{ScriptOf(task)}", StringComparer.Ordinal)];
        var all = tasks.SelectMany(task => task).ToList();
        var releases = ScriptOf(all.Select(statement => statement.Release).OfType<Statement>().Distinct());
        return new(ScriptOf(tasks[0])!, ScriptOf(tasks[1])!, hasThree ? ScriptOf(tasks[2]) : null, releases)
        {
            IsLong = all.Exists(statement => statement.IsLong),
        };
    }

    /// <param name="pause">Runs before each statement, to vary the order of real threads.</param>
    public async Task<string> RunAsync(Action? pause = null)
    {
        var shared = new Shared();
        var one = Task.Run(() => RunAsync(One, shared, 1, pause));
        var two = Task.Run(() => RunAsync(Two, shared, 2, pause));
        var three = Three is null ? null : Task.Run(() => RunAsync(Three, shared, 3, pause));
        var main = Main is null ? "" : await RunAsync(Main, shared, 4, pause);
        var all = three is null ? Task.WhenAll(one, two) : Task.WhenAll(one, two, three);
        return $"{string.Join('|', await all)}|{main} X={shared.X} Y={shared.Y}";
    }

    public override string ToString() => string.Join(" || ", new[] { One, Two, Three, Main }.OfType<Script>());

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
