using System.Globalization;
using Reference.Checking;
using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>A simulation that compares <c>PathMap</c>, which stores a server's znodes, with a plain dictionary. To test
/// hash collisions, which are rare with a real hash function, it gives paths equal or nearly equal hashes.</summary>
internal sealed class SpecifiedPathMap : RandomWorld<SpecifiedPathMap>, IWorld<SpecifiedPathMap>
{
    private const string Collision = "three paths have the same hash", Emptied = "the last path is removed";
    private const int HashBits = 32, MaxHashes = 6, PathsPerHash = 4;

    private static readonly Requirement LikeDictionary = new("COORD-APPLY-1",
        "every version of the map of znodes contains exactly the entries that were stored and not removed");

    private ImmutableArray<string> _paths = [];
    private ImmutableDictionary<string, Entry> _model = [];
    private PathMap<ChosenHash> _map = PathMap<ChosenHash>.Empty;

    private enum Event { Start, Store, Remove }

    public static IReadOnlyList<string> Kinds { get; } = ["start", "store", "remove"];

    public static IReadOnlyList<string> Goals { get; } = [Collision, Emptied];

    protected override void Start()
    {
        var first = Dice.Below(int.MaxValue);
        var hashes = Dice.UpTo(MaxHashes - 1, () => first ^ (1 << Dice.Below(HashBits))).Add(first);
        _paths = [.. hashes.SelectMany(_ => Enumerable.Range(0, 1 + Dice.Below(PathsPerHash)), ChosenHash.PathWith)];
        Note(() => "the map is empty, and the first name in each path is the path's hash");
    }

    protected override void AddMoves(List<Move> moves)
    {
        moves.Add(new((int)Event.Store, 0));
        if (!_model.IsEmpty) moves.Add(new((int)Event.Remove, 0));
    }

    protected override void Take(Move move)
    {
        var (oldModel, oldMap) = (_model, _map);
        if ((Event)move.Kind == Event.Store) Store(Dice.AnyIn(_paths));
        else Remove(Dice.AnyIn<string>([.. _paths.Where(_model.ContainsKey)]));
        Report(Compare(_model, _map) ?? Compare(oldModel, oldMap));
    }

    private void Store(string path)
    {
        Note(() => $"store {path}");
        var entry = new Entry(path, Tree.Initial.Find("/")!);
        (_model, _map) = (_model.SetItem(path, entry), _map.With(entry));
        Reach(Collision, _model.Keys.Count(other => ChosenHash.Of(other) == ChosenHash.Of(path)) == 3);
    }

    private void Remove(string path)
    {
        Note(() => $"remove {path}");
        (_model, _map) = (_model.Remove(path), _map.Without(path));
        Reach(Emptied, _model.IsEmpty);
    }

    private Broken? Compare(ImmutableDictionary<string, Entry> model, PathMap<ChosenHash> map)
    {
        var wrong = _paths.FirstOrDefault(path => model.GetValueOrDefault(path) != map.Find(path));
        return LikeDictionary.Check(wrong is null, () => $"looking up {wrong} gives a wrong result")
            ?? LikeDictionary.Same(model.Count, map.Count)?.For("the number of entries");
    }

    /// <summary>A hash function that lets a test choose each path's hash. The hash is the first component of the path,
    /// so <c>/2a/1</c> has the hash 0x2a.</summary>
    private readonly struct ChosenHash : IPathHash
    {
        public static string PathWith(int hash, int number) => $"/{hash:x}/{number}";

        public static int Of(string path) =>
            int.Parse(path.AsSpan(1..path.LastIndexOf('/')), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }
}
