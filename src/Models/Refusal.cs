namespace Reference.Models;

/// <summary>Returns why a proved model refuses a step of a core, or null if it allows it.</summary>
internal delegate Refusal? Judge<TState, TInput, TEffect>(TState before, TInput input, Step<TState, TEffect> step);

/// <summary>A guard of a proved model that a step has broken, with its rule and its words.</summary>
internal sealed record Refusal(string Guard, string Rule, string Claim)
{
    /// <summary>The part of the step that was refused, such as one effect.</summary>
    public string What { get; init; } = "the step";

    /// <param name="guard">A value of a compiled model's type <c>Guard</c>.</param>
    public static Refusal Of(object guard) => Guards.Describe(guard);

    public override string ToString() => $"the guard {Guard} refuses {What} ({Rule}: {Claim})";
}
