using Microsoft.Win32.SafeHandles;

namespace Reference.Hosting;

/// <summary>A connection that may be able to send a file's bytes without copying them through the process.</summary>
internal interface ISendsFiles
{
    /// <summary>Sends some of the bytes, and returns how many. After 0, the caller must read and send the rest itself,
    /// which also tells whether the file or the connection has failed.</summary>
    ValueTask<int> TrySendAsync(SafeFileHandle file, long offset, int length);
}

/// <summary>A file that may belong to the operating system.</summary>
internal interface IHasHandle
{
    SafeFileHandle? Handle { get; }
}
