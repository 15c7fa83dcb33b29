using System.Globalization;

namespace Reference.Hosting;

/// <summary>The blocks that ext4 reserves for one user, by default 5% for root. Linux leaves them out of the available
/// space even when that user asks.</summary>
internal static class ReservedBlocks
{
    /// <summary>Of the free blocks, ext4 keeps 2% for itself, up to this size.</summary>
    private const long MostKeptBytes = 16 << 20, KeptShare = 50;

    private const ulong MayOverrideLimits = 1 << 24;        // CAP_SYS_RESOURCE

    /// <summary>Returns how many bytes this process can still write to the file system of a folder.</summary>
    public static long UsableBytes(string folder, DriveInfo drive) =>
        OperatingSystem.IsLinux() && AreUsableIn(folder)
            ? Math.Max(drive.AvailableFreeSpace,
                drive.TotalFreeSpace - Math.Min(MostKeptBytes, drive.TotalSize / KeptShare))
            : drive.AvailableFreeSpace;

    private static bool AreUsableIn(string folder)
    {
        try
        {
            // In a user namespace, neither the ids nor the capabilities are those that the file system asks for.
            if (FieldsOf("uid_map", "0") is not [_, "0", "4294967295"]) return false;
            using var handle = Posix.OpenIgnoringLock(folder);
            if (handle is null || FieldsOf($"fdinfo/{handle.DangerousGetHandle()}", "mnt_id:") is not [_, var mount]
                || FieldsOf("mountinfo", mount) is not [.., "-", "ext2" or "ext3" or "ext4", _, var options])
                return false;
            var owner = options.Split(',').FirstOrDefault(one => one.StartsWith("resuid=", StringComparison.Ordinal));
            return (FieldsOf("status", "Uid:") is [.., var user] && (owner ?? "resuid=0") == $"resuid={user}")
                || (FieldsOf("status", "CapEff:") is [_, var capabilities]
                    && (ulong.Parse(capabilities, NumberStyles.HexNumber, null) & MayOverrideLimits) != 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns the line of a file in <c>/proc/self</c> that begins with a field, or null.</summary>
    private static string[]? FieldsOf(string file, string first) => File.ReadLines($"/proc/self/{file}")
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .FirstOrDefault(fields => fields.FirstOrDefault() == first);
}
