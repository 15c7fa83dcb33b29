namespace Reference.Chaos;

/// <summary>Counts the acknowledged writes of one client or one partition.</summary>
internal sealed record Progress(string Who, bool IsOfZnodes, Func<long> Acknowledged);
