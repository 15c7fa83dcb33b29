using System.Reflection;
using System.Text.RegularExpressions;
using History;
using Reference.Coyote;

// Prints a line for each bug. With a part of a test's name, it runs only that test and adds the report. A second
// argument is the number of runs.
var tests = typeof(BugAttribute).Assembly.GetTypes().SelectMany(type => type.GetMethods())
    .Where(method => method.IsDefined(typeof(BugAttribute)) && method.Name.Contains(args.FirstOrDefault("")));
foreach (var method in tests.OrderBy(method => method.Name))
{
    var test = method.CreateDelegate<Func<Task>>();
    var (started, passedInARow) = (0, 0);
    try
    {
        if (args is [_, var runs]) CoyoteTest.Run(Counted, int.Parse(runs));
        else CoyoteTest.Run(Counted);
        Console.WriteLine($"{method.Name}\tpasses\t{started}");
    }
    catch (InvalidOperationException failure)
    {
        var name = Regex.Replace(Regex.Match(failure.Message, @"(?<=COYOTE_REPLAY=)\S+").Value, ":short[^:]*", "");
        var cause = failure.Message.Split("\n\n").ElementAtOrDefault(1)?.Split('\n')[0];
        var number = passedInARow < started ? $"{passedInARow + 1}" : "after the test's end";
        Console.WriteLine($"{method.Name}\tfails\t{number}\t{name}\t{cause}");
        var source = method.GetCustomAttribute<BugAttribute>()!.Source;
        if (args is not []) Console.WriteLine($"https://github.com/{source}\n\n{failure.Message}");
    }

    // The runs that shrink a failure come here too, so the count stops at the first run that doesn't reach its end.
    async Task Counted()
    {
        var run = ++started;
        await test();
        Interlocked.CompareExchange(ref passedInARow, run, run - 1);
    }
}
