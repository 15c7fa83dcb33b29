using Reference.Replication.Access;

namespace Reference.Worlds.Access;

/// <summary>Carries out the effects of <see cref="AclEditor"/>.</summary>
internal sealed partial record AclWorld
{
    private AclEdit EditOf(int writer) => _setup.Scripts[writer][_writers[writer].Number];

    private AclWorld Work(int at)
    {
        var writer = _writers[at];
        if (writer.State is null)
        {
            var (state, effects, _) = AclEditor.Begin(EditOf(at));
            return With(at, writer with { State = state, Pending = effects, HasHeld = Holds(state.Edit) }).Work(at);
        }
        var rest = writer.Pending.RemoveAt(0);
        if (writer.Pending[0] is ReadZnodes read)
            return Take(at, new ZnodesRead(Latest.Fence, [.. read.Resources.Select(Latest.Read)]), rest);
        if (Latest.After((WriteZnodes)writer.Pending[0]) is null)
            return (this with { Reached = Reached | Overtaken }).Says(NodeOfWriter(at), "learns that it is too late")
                .Take(at, new EditOvertaken(), []);
        var stored = Store(at);
        return rest.IsEmpty
            ? stored.Take(at, new EditWritten(), [])
            : stored.With(at, stored._writers[at] with { Pending = rest });
    }

    private AclWorld Store(int at)
    {
        var writer = _writers[at];
        var world = this with { _history = _history.Add(Latest.After((WriteZnodes)writer.Pending[0])!) };
        var changes = writer.Changes + (world.Latest.Acls.Acls.SequenceEqual(Latest.Acls.Acls) ? 0 : 1);
        world = world.With(at, writer with { Changes = changes });
        world = world with
        {
            _writers = [.. world._writers.Select(w =>
                w.State is { } begun && world.Holds(begun.Edit) ? w with { HasHeld = true } : w)],
        };
        return world.CheckWrite(at, Latest.Acls).CheckEdit(at, isConfirmed: false);
    }

    private AclWorld Take(int at, EditInput input, ImmutableArray<EditEffect> rest)
    {
        var writer = _writers[at];
        var (state, effects, _) = _cores.Editor.Take(writer.State!, input);
        if (effects is not [EditEnded ended])
            return With(at, writer with { State = state, Pending = [.. rest, .. effects] });
        return (this with { Reached = Reached | (ended.IsUnknown ? Unknown : 0) }).CheckEdit(at, !ended.IsUnknown)
            .Says(NodeOfWriter(at), ended.IsUnknown ? "reports an unknown outcome" : "reports success")
            .With(at, new(writer.Number + 1));
    }

    private bool Holds(AclEdit edit) => edit.Added.All(Latest.Acls.Acls.Contains)
        && !Latest.Acls.Acls.Any(acl => edit.Filters.Any(f => f.Selects(acl)));

    private AclWorld With(int at, Writer writer) => this with { _writers = _writers.SetItem(at, writer) };

    /// <param name="Number">The place of its present edit in its script.</param>
    private sealed partial record Writer(int Number) : IFingerprinted
    {
        /// <summary>Null until the edit has begun.</summary>
        public EditState? State { get; init; }

        public ImmutableArray<EditEffect> Pending { get; init; } = [];

        /// <summary>How often this edit has changed the ACLs.</summary>
        public int Changes { get; init; }

        /// <summary>Whether the ACLs have been as this edit asks.</summary>
        public bool HasHeld { get; init; }
    }
}
