using Reference.Coyote.Runs;
using static Reference.Coyote.Replacements.Control;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;
using Options = System.Threading.Tasks.ParallelOptions;
using Result = System.Threading.Tasks.ParallelLoopResult;
using State = System.Threading.Tasks.ParallelLoopState;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote's parallel loops use one task, so their iterations never race. These split the range among several.
/// </summary>
[Replaces(typeof(Parallel))]
internal static class Loops
{
    internal const int MostTasks = 4;

    public static Result For(int from, int to, Action<int> body) =>
        For(from, to, new Options(), body);

    public static Result For(int from, int to, Options options, Action<int> body) => IsOn
        ? Split(from, to, options, (at, _) => body((int)at))
        : Parallel.For(from, to, options, body);

    public static Result For(int from, int to, Action<int, State> body) =>
        For(from, to, new Options(), body);

    public static Result For(int from, int to, Options options, Action<int, State> body) => IsOn
        ? Split(from, to, options, (at, state) => body((int)at, state))
        : Parallel.For(from, to, options, body);

    public static Result For<TLocal>(
        int from, int to, Func<TLocal> first, Func<int, State, TLocal, TLocal> body, Action<TLocal> last) =>
        For(from, to, new Options(), first, body, last);

    public static Result For<TLocal>(int from, int to, Options options, Func<TLocal> first,
        Func<int, State, TLocal, TLocal> body, Action<TLocal> last) => IsOn
        ? Split(from, to, options, first, (at, state, local) => body((int)at, state, local), last)
        : Parallel.For(from, to, options, first, body, last);

    public static Result For(long from, long to, Action<long> body) =>
        For(from, to, new Options(), body);

    public static Result For(long from, long to, Options options, Action<long> body) => IsOn
        ? Split(from, to, options, (at, _) => body(at))
        : Parallel.For(from, to, options, body);

    public static Result For(long from, long to, Action<long, State> body) =>
        For(from, to, new Options(), body);

    public static Result For(long from, long to, Options options, Action<long, State> body) => IsOn
        ? Split(from, to, options, (at, state) => body(at, state))
        : Parallel.For(from, to, options, body);

    public static Result For<TLocal>(
        long from, long to, Func<TLocal> first, Func<long, State, TLocal, TLocal> body, Action<TLocal> last) =>
        For(from, to, new Options(), first, body, last);

    public static Result For<TLocal>(long from, long to, Options options, Func<TLocal> first,
        Func<long, State, TLocal, TLocal> body, Action<TLocal> last) => IsOn
        ? Split(from, to, options, first, body, last)
        : Parallel.For(from, to, options, first, body, last);

    public static Result ForEach<T>(IEnumerable<T> items, Action<T> body) =>
        ForEach(items, new Options(), body);

    public static Result ForEach<T>(IEnumerable<T> items, Options options, Action<T> body) => IsOn
        ? ForEach(items, options, (item, _, _) => body(item))
        : Parallel.ForEach(items, options, body);

    public static Result ForEach<T>(IEnumerable<T> items, Action<T, State> body) =>
        ForEach(items, new Options(), body);

    public static Result ForEach<T>(IEnumerable<T> items, Options options, Action<T, State> body) => IsOn
        ? ForEach(items, options, (item, state, _) => body(item, state))
        : Parallel.ForEach(items, options, body);

    public static Result ForEach<T>(IEnumerable<T> items, Action<T, State, long> body) =>
        ForEach(items, new Options(), body);

    public static Result ForEach<T>(IEnumerable<T> items, Options options, Action<T, State, long> body) => IsOn
        ? With(items, all => Split(0, all.Length, options, (at, state) => body(all[at], state, at)))
        : Parallel.ForEach(items, options, body);

    public static Result ForEach<T, TLocal>(
        IEnumerable<T> items, Func<TLocal> first, Func<T, State, TLocal, TLocal> body, Action<TLocal> last) =>
        ForEach(items, new Options(), first, body, last);

    public static Result ForEach<T, TLocal>(IEnumerable<T> items, Options options, Func<TLocal> first,
        Func<T, State, TLocal, TLocal> body, Action<TLocal> last) => IsOn
        ? ForEach(items, options, first, (item, state, _, local) => body(item, state, local), last)
        : Parallel.ForEach(items, options, first, body, last);

    public static Result ForEach<T, TLocal>(
        IEnumerable<T> items, Func<TLocal> first, Func<T, State, long, TLocal, TLocal> body, Action<TLocal> last) =>
        ForEach(items, new Options(), first, body, last);

    public static Result ForEach<T, TLocal>(IEnumerable<T> items, Options options, Func<TLocal> first,
        Func<T, State, long, TLocal, TLocal> body, Action<TLocal> last) => IsOn
        ? With(items, all =>
            Split(0, all.Length, options, first, (at, state, local) => body(all[at], state, at, local), last))
        : Parallel.ForEach(items, options, first, body, last);

    private static Result With<T>(IEnumerable<T> items, Func<T[], Result> loop) => loop([.. items]);

    private static Result Split(long from, long to, Options options, Action<long, State> body) =>
        Split(from, to, options, (first, end, alone) => Parallel.For(first, end, alone, body));

    private static Result Split<TLocal>(long from, long to, Options options, Func<TLocal> first,
        Func<long, State, TLocal, TLocal> body, Action<TLocal> last) =>
        Split(from, to, options, (start, end, alone) => Parallel.For(start, end, alone, first, body, last));

    /// <summary>Each task runs the original loop over its part, which then stays on that task's thread.</summary>
    private static Result Split(long from, long to, Options options, Func<long, long, Options, Result> loop)
    {
        var alone = new Options { MaxDegreeOfParallelism = 1, CancellationToken = options.CancellationToken };
        var most = options.MaxDegreeOfParallelism is > 0 and < MostTasks and var limit ? limit : MostTasks;
        var count = (int)Int128.Clamp((Int128)to - from, 1, most);
        if (count == 1) return loop(from, to, alone);

        var parts = Enumerable.Range(0, count)
            .Select(part => CoyoteTask.Run(() => loop(StartOf(part), StartOf(part + 1), alone))).ToArray();
        Notes.Wants("a parallel loop");
        Internals.PauseUntil(() => Array.TrueForAll(parts, part => part.IsCompleted));
        var thrown = parts.Select(part => part.Exception?.InnerException).OfType<AggregateException>().ToList();
        if (thrown.Count > 0) throw new AggregateException(thrown.SelectMany(all => all.InnerExceptions));
        var results = Array.ConvertAll(parts, part => part.GetAwaiter().GetResult());
        return results.FirstOrDefault(result => !result.IsCompleted, results[0]);

        long StartOf(int part) => (long)(from + ((Int128)to - from) * part / count);
    }
}
