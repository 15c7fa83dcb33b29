using Reference.Replication.Access;

namespace Reference.Broker.Access;

/// <summary>Remembers what the authorizer has allowed lately, since producers ask the same thing again and again. Its
/// size is fixed, and any thread may use it.</summary>
internal sealed class RecentGrants
{
    private const int Slots = 4096;

    private Shelf _shelf = new(AclTable.Empty, new Grant?[Slots]);

    public bool Has(AclTable acls, in Question question)
    {
        var shelf = Volatile.Read(ref _shelf);
        return ReferenceEquals(shelf.Acls, acls) && shelf.Grants[SlotOf(question)]?.Question == question;
    }

    public void Add(AclTable acls, in Question question)
    {
        var shelf = Volatile.Read(ref _shelf);
        if (!ReferenceEquals(shelf.Acls, acls)) Volatile.Write(ref _shelf, shelf = new(acls, new Grant?[Slots]));
        Volatile.Write(ref shelf.Grants[SlotOf(question)], new(question));
    }

    private static int SlotOf(in Question q) => HashCode.Combine(q.Principal, q.Operation, q.Name) & (Slots - 1);

    public readonly record struct Question(
        string Principal, string Host, AclOperation Operation, ResourceType Type, string Name);

    private sealed record Grant(Question Question);

    private sealed record Shelf(AclTable Acls, Grant?[] Grants);
}
