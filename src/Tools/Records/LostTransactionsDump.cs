using System.Text;
using MessagePack;
using Reference.Coordination;
using Reference.Ensemble.Storage;
using Reference.Wire.Peers;

namespace Reference.Commands;

/// <summary>Prints an ensemble server's <see cref="LostTransactionsFile"/>.</summary>
/// <param name="to">Gets a line for each transaction.</param>
/// <param name="printsData">Whether to add the whole data of each znode that a transaction writes.</param>
internal sealed class LostTransactionsDump(TextWriter to, bool printsData)
{
    /// <summary>True as long as no file has shown damage.</summary>
    public bool IsIntact { get; private set; } = true;

    public static bool Reads(string path) =>
        Path.GetFileName(path).StartsWith(LostTransactionsFile.Prefix, StringComparison.Ordinal);

    public void Dump(string path)
    {
        var bytes = File.ReadAllBytes(path);
        to.WriteLine($"Dumping {path}");
        var at = LogFormat.TryReadFileHeader(bytes, out _, out _) ? LogFormat.FileHeader : 0;
        for (; at > 0 && LogFormat.TryReadRecord(bytes, at, out var record, out _, out var size); at += size)
        {
            var transaction = Decode(record.Payload);
            to.WriteLine($"zxid: {record.Zxid} {transaction?.ToString() ?? $"{record.Payload.Length} bytes"}");
            if (printsData && transaction is not null) DumpData(transaction.Operation);
        }
        if (at == bytes.Length) return;
        IsIntact = false;
        to.WriteLine($"Found {bytes.Length - at} invalid bytes at the end of {Path.GetFileName(path)}");
    }

    /// <summary>Returns null for a leader's empty transaction, and for a command of a user's state machine.</summary>
    private static Transaction? Decode(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new MessagePackReader(payload);
            return TransactionCodec.Read(ref reader);
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
        {
            return null;
        }
    }

    private void DumpData(Operation operation)
    {
        if (operation is Create create) DumpData(create.Path, create.Data);
        if (operation is SetData set) DumpData(set.Path, set.Data);
        if (operation is Multi multi) foreach (var part in multi.Operations) DumpData(part);
    }

    private void DumpData(string path, Blob data) =>
        to.WriteLine($"| path: {path} data: {Encoding.UTF8.GetString(data.Span)}");
}
