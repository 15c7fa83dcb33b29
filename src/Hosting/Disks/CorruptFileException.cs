namespace Reference.Hosting;

/// <summary>Reports that a file is damaged, and not just incomplete after a crash. The process stops, so that it can't
/// serve wrong data.</summary>
/// <param name="file">The path of the file.</param>
/// <param name="offset">The beginning of the damage, in bytes from the start of the file.</param>
/// <param name="what">A description of the damage.</param>
/// <param name="remedy">Advice for the operator.</param>
public sealed class CorruptFileException(string file, long offset, string what, string remedy)
    : IOException($"{file} is corrupt at offset {offset}: {what}. {remedy}")
{
    /// <summary>The path of the file.</summary>
    public string File { get; } = file;

    /// <summary>The place where the damage begins, in bytes from the start of the file.</summary>
    public long Offset { get; } = offset;

    /// <summary>Has one line for each bad file that was found.</summary>
    public override string Message => string.Join('\n', [base.Message, .. Further]);

    internal string[] Further { get; set; } = [];
}
