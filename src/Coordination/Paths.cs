using System.Globalization;

namespace Reference.Coordination;

/// <summary>Functions that split, join and check the paths of znodes.</summary>
public static class Paths
{
    /// <summary>The znode that shows the members of the ensemble.</summary>
    public const string Config = "/zookeeper/config";

    /// <summary>Returns the path of a znode's parent. The parent of <c>/a</c> is <c>/</c>.</summary>
    public static string Parent(string path)
    {
        var slash = path.LastIndexOf('/');
        return slash <= 0 ? "/" : path[..slash];
    }

    /// <summary>Returns the last name in a path, for example <c>b</c> for <c>/a/b</c>.</summary>
    public static string Name(string path) => path[(path.LastIndexOf('/') + 1)..];

    public static string Child(string parent, string name) => parent == "/" ? "/" + name : $"{parent}/{name}";

    /// <summary>Returns the path of a sequential znode. For example, the path <c>/a</c> and the number 7 give
    /// <c>/a0000000007</c>.</summary>
    public static string Sequential(string path, int number) =>
        path + number.ToString("D10", CultureInfo.InvariantCulture);

    /// <summary>Returns whether this is a valid path for a znode. ZooKeeper's clients check paths by the same
    /// rules.</summary>
    [Rule("COORD-PATH-1")]
    public static bool IsValid(string path)
    {
        if (path.Length == 0 || path[0] != '/') return false;
        if (path.Length == 1) return true;
        if (path[^1] == '/') return false;
        for (var i = 1; i < path.Length; i++)
        {
            if (path[i - 1] == '/' && (path[i] == '/' || IsRelative(path.AsSpan(i)))) return false;
            if (path[i] is <= '\u001f' or >= '\u007f' and <= '\u009f' or >= '\ud800' and <= '\uf8ff' or >= '\ufff0')
                return false;
        }
        return true;
    }

    /// <summary>Returns whether the given part of a path starts with the name <c>.</c> or <c>..</c>. No znode can have
    /// such a name.</summary>
    private static bool IsRelative(ReadOnlySpan<char> rest)
    {
        var slash = rest.IndexOf('/');
        return (slash < 0 ? rest : rest[..slash]) is "." or "..";
    }

    /// <summary>Returns whether a path is the root or one of ZooKeeper's own znodes. Clients can't delete these
    /// znodes.</summary>
    public static bool IsReserved(string path) =>
        path is "/" or "/zookeeper" or Config or "/zookeeper/quota";
}
