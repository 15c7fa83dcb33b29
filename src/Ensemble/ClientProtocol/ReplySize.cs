using System.Text;
using Reference.Coordination;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>Tells the size of a reply before it is encoded. A short request can ask for millions of names, or for the
/// same megabyte thousands of times.</summary>
internal static class ReplySize
{
    private const int LongBytes = 256 * 1024, UsualNameBytes = 32;

    /// <summary>Returns whether encoding a result could keep the server's loop from other clients. It doesn't look at
    /// the names.</summary>
    public static bool IsLong(Result result) => result switch
    {
        ChildrenResult => Guess(result) > LongBytes,
        MultiResult multi => multi.Results.Sum(Guess) > LongBytes,
        _ => false,
    };

    /// <summary>Returns whether the names and data in a result exceed a number of bytes, and counts no
    /// further.</summary>
    public static bool Exceeds(Result result, long limit)
    {
        foreach (var one in result is MultiResult multi ? multi.Results : [result])
        {
            if (one is DataResult read && (limit -= read.Data.Length) < 0) return true;
            if (one is not ChildrenResult children) continue;
            foreach (var name in children.Names)
                if ((limit -= sizeof(int) + Encoding.UTF8.GetByteCount(name)) < 0) return true;
        }
        return false;
    }

    private static long Guess(Result result) => result switch
    {
        DataResult read => read.Data.Length,
        ChildrenResult children => (long)children.Names.Count * UsualNameBytes,
        _ => 0,
    };
}
