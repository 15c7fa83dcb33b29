using Reference.Hosting;

namespace Reference.Commands;

/// <summary>Chooses among the data folders of the usual images. Compose files mix the variables of several images, so
/// these alone could lead a server off its volume.</summary>
internal static class ImageFolders
{
    /// <summary>Our image lacks this folder, so it exists only if it is mounted.</summary>
    public const string OfApache = "/tmp/kafka-logs";

    /// <param name="variables">Gets the reason for the choice.</param>
    /// <param name="suggested">The folder that the variables suggest, which wins a tie.</param>
    /// <param name="all">The candidates, and whether each belongs to an image that fits the variables. The other images
    /// would leave a mount there alone, so it counts only if it is writable.</param>
    /// <param name="mark">A name that each folder with data has in it.</param>
    public static string Choose(
        ImageVariables variables, string suggested, (string Folder, bool Fits)[] all, string mark)
    {
        List<(string Folder, bool Fits)> folders = [(suggested, true), .. all];
        var (chosen, why) =
            folders.Find(one => Path.Exists(variables.PathOf($"{one.Folder}/{mark}"))).Folder is { } used
                ? (used, "it holds data")
            : folders.Find(one => IsLasting(one.Folder) && (one.Fits || IsWritable(one.Folder))).Folder is { } mounted
                ? (mounted, "it is mounted")
            : (suggested, "the variables suggest it");
        variables.FolderChoice = $"the default data folder is {chosen}, because {why}";
        return chosen;

        bool IsLasting(string folder) =>
            folder == OfApache ? Directory.Exists(variables.PathOf(folder)) : variables.Outlasts(folder);

        bool IsWritable(string folder) => Path.Exists(variables.PathOf(folder))
            ? !Posix.DeniesWriting(variables.PathOf(folder))
            : Path.GetDirectoryName(folder) is { } parent && IsWritable(parent);
    }
}
