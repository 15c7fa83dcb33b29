using Reference.Checking;
using Reference.Checking.Playing;

namespace Reference.Worlds.Stories;

/// <summary>A story for learners: a run with a sentence for each step, and a question before the last step.</summary>
/// <param name="Name">The name of the story in web addresses.</param>
/// <param name="Title">The heading of the story.</param>
/// <param name="Summary">Says in one or two sentences what goes wrong.</param>
/// <param name="Rule">The number of the rule that is switched off.</param>
/// <param name="Bug">The number of the known bug that replaces the rule. The story runs in this bug's
/// simulation.</param>
public sealed record Lesson(string Name, string Title, string Summary, string Rule, string Bug)
{
    /// <summary>Explains the first picture to a reader who doesn't know the protocol.</summary>
    public required string Opening { get; init; }

    /// <summary>The steps of the run. The last step answers the question.</summary>
    public required ImmutableArray<LessonStep> Steps { get; init; }

    /// <summary>Asks the reader to choose the last step.</summary>
    public required string Question { get; init; }

    /// <summary>Helps a reader who has chosen a harmless step.</summary>
    public required string Hint { get; init; }

    /// <summary>Explains how the rule prevents this run.</summary>
    public required string Moral { get; init; }

    public IEnumerable<Move> Moves => Steps.SelectMany(step => MoveText.Read(step.Move));

    /// <summary>Returns the text for a step. Step 0 is the first picture.</summary>
    public string TextAt(int step) => step == 0 ? Opening : Steps[step - 1].Text;

    /// <summary>Returns whether a reader's last step breaks the same invariant as the story's last step.</summary>
    public bool IsAnsweredBy(Moment chosen) =>
        chosen.Broken is { } broken && broken.Invariant == chosen.Before!.After(Moves.Last())?.Broken?.Invariant;
}

/// <summary>One step of a story: an event in the notation of <see cref="MoveText"/>, and its explanation.</summary>
public sealed record LessonStep(string Move, string Text);
