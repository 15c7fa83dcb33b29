namespace Reference.Ensemble.Storage;

/// <summary>Reports that a data folder is incomplete: a file or a part of a file is missing.</summary>
public sealed class MissingDataException(string message) : Exception(message)
{
    /// <summary>Whether the log ends before the position in the file <c>logEnd</c>.</summary>
    internal bool IsLogShort { get; init; }
}
