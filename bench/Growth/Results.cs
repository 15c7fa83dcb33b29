using System.Globalization;
using System.Text.Json;

namespace Reference.Bench.Growth;

/// <summary>One figure of one trial, as the median at each size, for each subject.</summary>
internal sealed record Curve(string Items, Figure Figure, Dictionary<string, SortedList<int, double>> Subjects);

/// <summary>The figures of all runs.</summary>
/// <param name="file">Where they are kept, one line of JSON each, or null.</param>
internal sealed class Results(string? file)
{
    public const string Ours = "this build";

    private readonly List<Result> _all =
        File.Exists(file) ? [.. File.ReadLines(file).Select(line => JsonSerializer.Deserialize<Result>(line)!)] : [];

    public static string Text(double value) =>
        value.ToString(value >= 100 ? "N0" : value >= 10 ? "N1" : "N2", CultureInfo.InvariantCulture);

    public void Add(Trial trial, Subject subject, int size, Figure[] figures)
    {
        var added = figures.Select(figure => new Result(trial.Items, subject.Name, size, figure)).ToList();
        _all.AddRange(added);
        if (file is not null) File.AppendAllLines(file, added.Select(result => JsonSerializer.Serialize(result)));
    }

    public List<Curve> Curves() =>
    [
        .. from result in _all
           group result by (result.Items, result.Figure.What) into curve
           select new Curve(curve.Key.Items, curve.First().Figure,
               curve.GroupBy(result => result.Subject).ToDictionary(subject => subject.Key, Medians)),
    ];

    public void Print()
    {
        foreach (var curve in Curves())
        {
            var sizes = curve.Subjects.Values.SelectMany(points => points.Keys).Distinct().Order().ToList();
            Console.WriteLine($"\n{curve.Figure.What} ({curve.Figure.Unit})");
            Console.WriteLine(Row(curve.Items, sizes.Select(size => $"{size:N0}")));
            foreach (var (subject, points) in curve.Subjects)
            {
                var cells = sizes.Select(size => points.TryGetValue(size, out var value) ? Text(value) : "–");
                Console.WriteLine(Row(subject, cells) + Growth(curve.Figure.Scaling, points) + Ratio(curve, subject));
            }
        }

        static string Row(string head, IEnumerable<string> cells) =>
            $"  {head,-20}{string.Concat(cells.Select(cell => $"{cell,11}"))}";
    }

    private static SortedList<int, double> Medians(IEnumerable<Result> results) => new(results
        .GroupBy(result => result.Size)
        .ToDictionary(size => size.Key, size => Pairs.Median(size.Select(result => result.Figure.Value))));

    /// <summary>Says how the cost of one item changes from the smallest size to the largest.</summary>
    private static string Growth(Scaling scaling, SortedList<int, double> points)
    {
        if (points.Count < 2) return "";
        return $"   cost × {Cost(points.Count - 1) / Cost(0):F2}{(scaling == Scaling.Flat ? "" : " an item")}";

        double Cost(int at) => scaling switch
        {
            Scaling.Total => points.Values[at] / points.Keys[at],
            Scaling.Rate => 1 / points.Values[at],
            _ => points.Values[at],
        };
    }

    private static string Ratio(Curve curve, string subject)
    {
        if (subject == Ours || !curve.Subjects.TryGetValue(Ours, out var ours)) return "";
        var theirs = curve.Subjects[subject];
        var size = theirs.Keys.LastOrDefault(ours.ContainsKey);
        return size == 0 ? "" : $"   ours/theirs {ours[size] / theirs[size]:F2} at {size:N0}";
    }

    private sealed record Result(string Items, string Subject, int Size, Figure Figure);
}
