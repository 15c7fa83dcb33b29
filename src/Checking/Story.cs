namespace Reference.Checking;

/// <summary>Shows a counterexample to people.</summary>
public static class Story
{
    /// <summary>Repeats a run that breaks an invariant, and draws the run as a sequence diagram.</summary>
    public static void Print(Stage stage, Finding finding, TextWriter to) =>
        Diagram.Write(Counterexample.Of(stage, finding, "walk"), to);
}
