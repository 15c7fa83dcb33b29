using Reference.Checking;
using Reference.Checking.Playing;

namespace Reference.Worlds.Stories;

/// <summary>A tutorial that explains a simulated run step by step, and asks the reader which event makes the
/// protocol fail.</summary>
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

    /// <summary>The steps of the tutorial. With a bug, the last one breaks an invariant.</summary>
    public required ImmutableArray<LessonStep> Steps { get; init; }

    /// <summary>Asks the reader which event does the harm.</summary>
    public required string Question { get; init; }

    /// <summary>Appears after a wrong answer.</summary>
    public required string Hint { get; init; }

    /// <summary>The closing text, which explains how the correct protocol prevents the failure shown in the
    /// tutorial.</summary>
    public required string Moral { get; init; }

    /// <summary>The number of the step that answers <see cref="Question"/>. By default, it is the last one.</summary>
    public int AnswerStep { get => field > 0 ? field : Steps.Length; init; }

    /// <summary>The simulation of a story that has no bug, or null.</summary>
    public string? World { get; init; }

    /// <summary>The last node before a cut in the network that lasts for the whole story, or 0.</summary>
    public int CutAfter { get; init; }

    public IEnumerable<Move> Moves => Steps.SelectMany(step => MoveText.Read(step.Move));

    /// <summary>Puts a sentence of the checker into the words of the stories. The specification of ZooKeeper calls each
    /// write a transaction, but they keep that word for Kafka's.</summary>
    public string InOwnWords(string text) => Rule.Split('-')[0] is "ZAB" or "COORD"
        ? text.Replace("transaction", "write", StringComparison.Ordinal)
            .Replace("Transaction", "Write", StringComparison.Ordinal)
        : text;

    /// <summary>Returns the explanation of the given tutorial step. Step 0 is the initial state.</summary>
    public string TextAt(int step) => step == 0 ? Opening : Steps[step - 1].Text;

    /// <summary>Returns whether the reader has picked the right event: the story's own, or at the end any event that
    /// breaks the same invariant.</summary>
    public bool IsAnsweredBy(Moment chosen) => chosen.Number < Steps.Length
        ? chosen.Move == Moves.ElementAt(chosen.Number - 1)
        : chosen.Broken is { } broken && broken.Invariant == chosen.Before!.After(Moves.Last())?.Broken?.Invariant;
}

/// <summary>One step of a tutorial. <c>Move</c> is a simulation event in the format of <see cref="MoveText"/>, and
/// <c>Text</c> explains that event.</summary>
public sealed record LessonStep(string Move, string Text);
