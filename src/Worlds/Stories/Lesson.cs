using Reference.Checking;
using Reference.Checking.Playing;

namespace Reference.Worlds.Stories;

/// <summary>A tutorial that explains a simulated run step by step. At the end, the user is asked which next event would
/// make the protocol fail.</summary>
/// <param name="Name">The name of the tutorial in URLs.</param>
/// <param name="Title">The heading of the tutorial.</param>
/// <param name="Summary">One or two sentences about the failure that the tutorial demonstrates.</param>
/// <param name="Rule">The id of the protocol rule that the tutorial switches off.</param>
/// <param name="Bug">The id of the known bug that the tutorial demonstrates. The tutorial uses the simulation that
/// reproduces this bug.</param>
public sealed record Lesson(string Name, string Title, string Summary, string Rule, string Bug)
{
    /// <summary>The text that explains the tutorial's initial state to a user who doesn't know the protocol.</summary>
    public required string Opening { get; init; }

    /// <summary>The steps of the tutorial. The last step is the answer to <see cref="Question"/>.</summary>
    public required ImmutableArray<LessonStep> Steps { get; init; }

    /// <summary>The question at the end of a tutorial. It asks the user which next event would make the simulated
    /// protocol fail.</summary>
    public required string Question { get; init; }

    /// <summary>A tutorial ends by asking the user which event would make the protocol fail. This hint appears if the
    /// user gives a wrong answer.</summary>
    public required string Hint { get; init; }

    /// <summary>The closing text, which explains how the correct protocol prevents the failure shown in the
    /// tutorial.</summary>
    public required string Moral { get; init; }

    public IEnumerable<Move> Moves => Steps.SelectMany(step => MoveText.Read(step.Move));

    /// <summary>Returns the explanation of the given tutorial step. Step 0 is the initial state.</summary>
    public string TextAt(int step) => step == 0 ? Opening : Steps[step - 1].Text;

    /// <summary>A tutorial ends by asking the user to pick an event that makes the protocol fail. Returns whether the
    /// user's pick is right. An event is right if it violates the same invariant as the tutorial's own
    /// solution.</summary>
    public bool IsAnsweredBy(Moment chosen) =>
        chosen.Broken is { } broken && broken.Invariant == chosen.Before!.After(Moves.Last())?.Broken?.Invariant;
}

/// <summary>One step of a tutorial. <c>Move</c> is a simulation event in the format of <see cref="MoveText"/>, and
/// <c>Text</c> explains that event.</summary>
public sealed record LessonStep(string Move, string Text);
