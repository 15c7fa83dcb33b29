namespace Reference.Models;

/// <summary>Tells the cores that <c>zoo</c> and <c>break</c> have made wrong. Their runs are to show the harm, and a
/// model would end them at the first wrong step. So it judges them only when it is asked for by name.</summary>
internal static class Planted
{
    /// <summary>How the names of the classes begin that <c>break</c> generates.</summary>
    public const string NaivePrefix = "Naive";

    public static bool IsIn(object core)
    {
        for (var type = core.GetType(); type is not null; type = type.BaseType)
            if (type.Assembly.IsDynamic
                ? type.Name.StartsWith(NaivePrefix, StringComparison.Ordinal)
                : type.Namespace?.StartsWith("Reference.Worlds.", StringComparison.Ordinal) == true) return true;
        return false;
    }
}
