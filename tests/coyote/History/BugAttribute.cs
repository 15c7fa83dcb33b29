namespace History;

/// <summary>Marks a test that can fail with a library's buggy version, and can't with its fixed one.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BugAttribute(string source) : Attribute
{
    /// <summary>The bug's report or fix, as a path on GitHub.</summary>
    public string Source => source;
}
