namespace Reference.Checking.Messaging;

/// <summary>A part of a node's state after a step. <c>Old</c> is null if the state had no such part before.</summary>
internal sealed record StatePart(string Name, string? Old, string Now, bool IsChanged)
{
    public static IEnumerable<StatePart> Of(Known before, Known after)
    {
        var (was, now) = (before.Read(), after.Read());
        if (was.Title != now.Title) yield return new("", was.Title, now.Title, IsChanged: true);
        foreach (var (name, value) in now.Parts)
        {
            var old = was.Parts.FirstOrDefault(part => part.Name == name).Value;
            yield return new(name, old is null ? null : TextOf(old), TextOf(value), old?.Hash != value.Hash);
        }

        static string TextOf(object value) => $"{value}" is [_, ..] text ? text : "“”";
    }

    public override string ToString() => $"{(Name is "" ? "state" : Name)}: {(Old is null ? "" : $"{Old} → ")}{Now}";
}
