namespace Reference.Checking.Purity;

/// <summary>Ends a check whose verdict couldn't be trusted, because the user's code isn't a pure function of values.
/// </summary>
/// <remarks>This is no broken invariant, since the run that would show it can't be repeated.</remarks>
internal sealed class RefusalException(string reason) : InvalidOperationException($"Can't check this: {reason}");
