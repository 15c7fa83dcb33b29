namespace Reference.Ensemble.Storage;

/// <summary>Reports that a data folder is incomplete: a file or a part of a file is missing.</summary>
public sealed class MissingDataException(string message) : Exception(message)
{
    /// <summary>Whether the files show an earlier state of the server, and only <c>logEnd</c> is later.</summary>
    internal bool LacksOnlyLogEnd { get; init; }
}
