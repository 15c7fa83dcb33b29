using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Reference.Hosting;

/// <summary>Functions of the operating system that .NET doesn't offer.</summary>
public static partial class Posix
{
    private const int ReadOnly = 0;
    private const int CloseOnExec = 0x80000;
    private const int KeepSize = 1;

    /// <summary>Makes a file's data durable, so that it survives a power failure. Metadata such as the time of the last
    /// change can be lost.</summary>
    public static void FlushData(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux()) RandomAccess.FlushToDisk(file);
        else if (FDataSync(file) != 0) throw Failed("fdatasync");
    }

    /// <summary>Makes the names of the files in a folder durable, so that they survive a power failure. Does nothing on
    /// Windows, where this isn't necessary.</summary>
    public static void FlushFolder(string folder)
    {
        if (OperatingSystem.IsWindows()) return;
        using var handle = OpenIgnoringLock(folder) ?? throw Failed($"open {folder}");
        if (FSync(handle) != 0) throw Failed($"fsync {folder}");
    }

    /// <inheritdoc cref="IFile.Reserve"/>
    internal static void Reserve(SafeFileHandle file, long offset, long length)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess) _ = Allocate(file, KeepSize, offset, length);
    }

    /// <summary>Opens a file or folder for reading, even if another process has locked the file. Returns null if the
    /// file or folder can't be opened.</summary>
    public static SafeFileHandle? OpenIgnoringLock(string path)
    {
        if (OperatingSystem.IsWindows()) return null;
        var descriptor = Open(path, ReadOnly | (OperatingSystem.IsLinux() ? CloseOnExec : 0));
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>Pauses a process with the signal SIGSTOP, or resumes the process with SIGCONT.</summary>
    public static void Pause(int process, bool paused)
    {
        var signal = (OperatingSystem.IsLinux(), paused) switch
        {
            (true, true) => 19,
            (true, false) => 18,
            (false, true) => 17,
            (false, false) => 19
        };
        if (Kill(process, signal) != 0) throw Failed($"kill -{signal} {process}");
    }

    /// <summary>Sends SIGTERM to a process, unless it has ended.</summary>
    internal static void Terminate(int process) => _ = Kill(process, signal: 15);

    private static IOException Failed(string call) =>
        new($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fallocate")]
    private static partial int Allocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);
}
