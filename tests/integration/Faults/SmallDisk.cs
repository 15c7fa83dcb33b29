using System.Diagnostics;
using Reference.Integration.Hosting;

namespace Reference.Integration.Faults;

/// <summary>Marks a test that mounts a small disk. The test is skipped if this machine can't mount disks.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SmallDiskFactAttribute : FactAttribute
{
    public SmallDiskFactAttribute() => Skip = SmallDisk.SkipReason;
}

/// <summary>Marks a parameterized test that mounts a small disk. The test is skipped if this machine can't mount
/// disks.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SmallDiskTheoryAttribute : TheoryAttribute
{
    public SmallDiskTheoryAttribute() => Skip = SmallDisk.SkipReason;
}

/// <summary>A small disk in memory that a test can fill or make read-only.</summary>
internal sealed class SmallDisk : IDisposable
{
    private static readonly Lazy<string?> MountError = new(TryMount);
    private readonly TemporaryFolder _folder = new();

    public SmallDisk(int megabytes)
    {
        var error = Run("mount", "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs", _folder.Path);
        if (error is not null) throw new IOException(error);
    }

    /// <summary>Makes an ext4 file system in a file, which reserves half of its blocks for one user.</summary>
    public SmallDisk(int megabytes, string image, int reservedFor)
    {
        var error = Run("mkfs.ext4", "-q", "-b", "4096", "-m", "50", image, $"{megabytes}m")
            ?? Run("mount", "-o", $"loop,resuid={reservedFor}", image, _folder.Path);
        if (error is not null) throw new IOException(error);
    }

    /// <summary>Null if this machine can mount disks. Otherwise, a message that says why it can't.</summary>
    public static string? SkipReason => MountError.Value;

    public string Path => _folder.Path;

    private string Ballast => System.IO.Path.Combine(Path, "ballast");

    /// <summary>Writes a file of the given size to the disk.</summary>
    public void Fill(int megabytes) => File.WriteAllBytes(Ballast, new byte[megabytes * 1024 * 1024]);

    /// <summary>Deletes the file that <see cref="Fill"/> has written.</summary>
    public void Free() => File.Delete(Ballast);

    public void MakeReadOnly() => Assert.Null(Run("mount", "-o", "remount,ro", _folder.Path));

    public void MakeWritable() => Assert.Null(Run("mount", "-o", "remount,rw", _folder.Path));

    public void Dispose()
    {
        Run("umount", "--lazy", _folder.Path);
        _folder.Dispose();
    }

    private static string? TryMount()
    {
        try
        {
            using var disk = new SmallDisk(1);
            return null;
        }
        catch (Exception e) when (e is IOException or System.ComponentModel.Win32Exception)
        {
            return $"the test can't mount a small disk, which needs root on Linux: {e.Message.Trim()}";
        }
    }

    private static string? Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : errors;
    }
}
