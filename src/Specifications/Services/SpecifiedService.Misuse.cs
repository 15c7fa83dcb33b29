using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Gives servers invalid inputs, which only a bug or a damaged log could produce. Checks that a server throws
/// an exception instead of continuing with wrong data.</summary>
internal sealed partial class SpecifiedService
{
    private const string MissingPath = "/missing";

    private static readonly Requirement RoleIsFixed = new("COORD-ROLE-1",
        "a server that serves clients throws an exception if it is given a snapshot or a second epoch");

    private static readonly Requirement TransactionsFit = new("COORD-INV-21",
        "a server throws an exception if a transaction creates an existing znode or needs a missing znode");

    private void Misuse(SimulatedServer active)
    {
        var applied = active.Model.Applied;
        var (requirement, input) = Dice.AnyOf<(Requirement, Input)>(
            (RoleIsFixed, new Restored(active.State.Committed)),
            (RoleIsFixed, new Activated(_epoch + 1, active.Id, Now)),
            (TransactionsFit, new Delivered(applied.Zxid + 1, new(default, ImpossibleOperation(applied.Data)))));
        Report(requirement.Check(Throws(active, input), () => $"{active} continues after it {Wording.Of(input)}"));
    }

    private Operation ImpossibleOperation(Specification data) => Dice.AnyOf<Operation>(
        new Create(Dice.AnyIn(data.Znodes).Key, Blob.None, AclList.Open, EphemeralOwner: 0, Sequential: false),
        new Delete(MissingPath),
        new SetData(MissingPath, Blob.None, Version: 1));

    private static bool Throws(SimulatedServer server, Input input)
    {
        try
        {
            server.Core.Take(server.State, input);
            return false;
        }
        catch (InvalidOperationException)
        {
            return true;
        }
    }
}
