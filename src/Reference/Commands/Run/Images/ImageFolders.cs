using System.Text.RegularExpressions;

namespace Reference.Commands;

/// <summary>Chooses among the data folders of the usual images. Compose files mix the variables of several images, so
/// these alone could lead a server off its volume.</summary>
internal static partial class ImageFolders
{
    /// <summary>Our image lacks this folder, so it exists only if it is mounted.</summary>
    public const string OfApache = "/tmp/kafka-logs";

    /// <param name="variables">Gets the reason for the choice.</param>
    /// <param name="suggested">The folder that the variables suggest, which wins a tie.</param>
    /// <param name="all">The candidates.</param>
    /// <param name="mark">A name that each folder with data has in it.</param>
    public static string Choose(ImageVariables variables, string suggested, string[] all, string mark)
    {
        string[] folders = [suggested, .. all];
        var (chosen, why) =
            Array.Find(folders, HoldsData) is { } used ? (used, "it holds data")
            : Array.Find(folders, folder => IsMounted(variables, folder)) is { } mounted ? (mounted, "it is mounted")
            : (suggested, "the variables suggest it");
        variables.FolderChoice = $"the default data folder is {chosen}, because {why}";
        return chosen;

        bool HoldsData(string folder) => Path.Exists(variables.PathOf($"{folder}/{mark}"));
    }

    private static bool IsMounted(ImageVariables variables, string folder)
    {
        if (folder == OfApache) return Directory.Exists(variables.PathOf(folder));
        var table = variables.PathOf("/proc/self/mountinfo");
        return File.Exists(table) && File.ReadLines(table).Any(line =>
            line.Split(' ') is [_, _, _, var source, var target, ['r', 'w', ..], ..]
            && $"{folder}/".StartsWith($"{target}/", StringComparison.Ordinal)
            && (target.StartsWith("/bitnami", StringComparison.Ordinal) || !Unnamed().IsMatch(source)));
    }

    /// <summary>Our image's own <c>VOLUME</c> puts such a volume on each folder but Bitnami's.</summary>
    [GeneratedRegex("/[0-9a-f]{64}(/_data)?$")]
    private static partial Regex Unnamed();
}
