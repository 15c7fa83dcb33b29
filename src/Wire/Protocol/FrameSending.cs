using System.Buffers;
using Reference.Hosting;

namespace Reference.Wire.Protocol;

/// <summary>Sends the frames of a <see cref="WireWriter"/> over a connection.</summary>
public static class FrameSending
{
    private const int FileChunkBytes = 128 * 1024;

    /// <summary>Sends all frames that the writer holds. The writer keeps them until it is cleared.</summary>
    /// <exception cref="IOException">The connection broke, or a file is shorter than the records to send.</exception>
    public static async ValueTask SendAsync(this IConnection connection, WireWriter writer)
    {
        foreach (var part in writer.Parts())
        {
            if (part.File is not { } file) await connection.WriteAsync(part.Memory, default).ConfigureAwait(false);
            else if (connection.SendsFiles && FileDisk.HandleOfLent(file) is not null)
                await connection.WriteFileAsync(file, part.FileOffset, part.Length).ConfigureAwait(false);
            else await SendFileAsync(connection, file, part.FileOffset, part.Length).ConfigureAwait(false);
        }
    }

    private static async ValueTask SendFileAsync(IConnection connection, IFile file, long offset, int length)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(Math.Min(length, FileChunkBytes));
        try
        {
            for (int sent = 0, next; sent < length; sent += next)
            {
                next = Math.Min(buffer.Length, length - sent);
                WireWriter.ReadInto(file, offset + sent, buffer.AsSpan(0, next));
                await connection.WriteAsync(buffer.AsMemory(0, next), default).ConfigureAwait(false);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
