namespace Reference.Coordination;

/// <summary>A summary of a response, without zxids and times.</summary>
/// <param name="Error">The reason for a refusal, or Ok.</param>
/// <param name="Text">The path, version or data in the response. The text is empty if the response has none of
/// these.</param>
public readonly partial record struct Outcome(ErrorCode Error, string Text) : IFingerprinted
{
    /// <summary>The result of a successful request whose response contains no data.</summary>
    public static readonly Outcome Done = new(ErrorCode.Ok, "");

    public static Outcome Of(Result result) => result switch
    {
        ErrorResult r => new(r.Error, ""),
        CreatedResult r => new(ErrorCode.Ok, r.Path),
        StatResult r => new(ErrorCode.Ok, Specification.VersionText(r.Stat.Version)),
        DataResult r =>
            new(ErrorCode.Ok, Specification.VersionText(r.Stat.Version) + " " + Convert.ToHexString(r.Data.Span)),
        ChildrenResult r => new(ErrorCode.Ok, string.Join(',', r.Names)),
        MultiResult r => new(ErrorCode.Ok, string.Join("; ", r.Results.Select(Of))),
        _ => Done,
    };

    /// <inheritdoc/>
    public override string ToString() => Error != ErrorCode.Ok ? Error.ToString() : Text.Length == 0 ? "done" : Text;
}
