using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>A model of a correct group coordinator. The model decides when the coordinator is active, and passes each
/// input to the affected consumer groups. Groups never influence each other.</summary>
internal sealed class CoordinatorModel(GroupSettings settings)
{
    /// <summary>The names of all simulated groups. The empty name tests a special case in Kafka: a group with an empty
    /// name can store offsets, but can't have members.</summary>
    private static readonly ImmutableArray<string> Names = ["", "g", "h"];

    private ImmutableArray<GroupRecord> _read = [];

    public CoordinatorPhase Phase { get; private set; }

    /// <summary>The highest leader epoch that the broker has seen since the broker started, or null if it has seen
    /// none.</summary>
    public int? Epoch { get; private set; }

    public ImmutableArray<GroupModel> Groups { get; private set; } = NewGroups(settings);

    /// <summary>The responses and log operations that the coordinator under test must produce for the latest
    /// input.</summary>
    public Expectation Expected { get; private set; } = new(0, 0);

    public GroupModel this[string name] => Groups[Names.IndexOf(name)];

    /// <summary>Applies an input to a copy of this model, and returns the copy.</summary>
    public CoordinatorModel After(GroupInput input, long nowMs)
    {
        var next = (CoordinatorModel)MemberwiseClone();
        next.Expected = new(nowMs, Expected.LastAppend);
        next.Take(input);
        return next;
    }

    private static ImmutableArray<GroupModel> NewGroups(GroupSettings settings) =>
        [.. Names.Select(name => new GroupModel(name, settings))];

    private void Take(GroupInput input)
    {
        var isLoading = Phase == CoordinatorPhase.Loading;
        switch (input)
        {
            case Elected i when Epoch is null || i.Epoch > Epoch: ChangeTerm(CoordinatorPhase.Loading, i.Epoch); break;
            case Resigned i when Epoch is null || i.Epoch >= Epoch: ChangeTerm(CoordinatorPhase.Idle, i.Epoch); break;
            case RecordsRead i when isLoading && i.Epoch == Epoch: _read = _read.AddRange(i.Records); break;
            case LogRead i when isLoading && i.Epoch == Epoch:
                Phase = CoordinatorPhase.Active;
                Change(Groups, group => group.Restore(_read));
                break;
            case ListRequested i: List(i, isLoading ? GroupError.LoadInProgress : GroupError.None); break;
            case GroupRequest i when isLoading: Expected.Respond(i, GroupError.LoadInProgress); break;
            case GroupRequest i when Phase == CoordinatorPhase.Idle:
                Expected.Respond(i, GroupError.NotCoordinator);
                break;
            default: Change(AffectedBy(input), group => group.Take(input)); break;
        }
    }

    private IEnumerable<GroupModel> AffectedBy(GroupInput input) => input switch
    {
        GroupRequest i => [this[i.Group]],
        SessionDue i => [this[i.Group]],
        RebalanceDue i => [this[i.Group]],
        Appended i => Groups.Where(group => group.IsWriting(i.Append)),
        AppendFailed i => Groups.Where(group => group.IsWriting(i.Append)),
        ExpiryDue => Groups.Where(group => group.Exists),
        _ => [],
    };

    private void Change(IEnumerable<GroupModel> groups, Action<GroupModel> change)
    {
        foreach (var group in groups)
        {
            var copy = group.Copy(Expected);
            change(copy);
            Groups = Groups.Replace(group, copy);
        }
    }

    private void ChangeTerm(CoordinatorPhase phase, int epoch)
    {
        Change(Groups, group => group.EndTerm());
        (Phase, Epoch, Groups, _read) = (phase, epoch, NewGroups(settings), []);
        if (phase == CoordinatorPhase.Loading) Expected.Effects.Add(new Load(epoch));
    }

    private void List(ListRequested request, GroupError error)
    {
        var groups = Groups.Where(group => group.Exists).Select(group => (group.Name, group.ProtocolType ?? ""));
        Expected.Effects.Add(new Answer(request.Token, new ListAnswer(error, [.. groups])));
    }
}
