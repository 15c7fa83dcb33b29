using Reference.Checking;
using Reference.Worlds.Running;

namespace Reference.Worlds.Stories;

/// <summary>A story of the course, which shows a protocol at work with all its rules.</summary>
/// <param name="Name">The name of the story in addresses.</param>
/// <param name="Title">What happens in the story.</param>
/// <param name="World">The cluster, as <see cref="Recording"/> names it.</param>
/// <param name="Failure">The name of the <see cref="Lesson"/> that shows what the story's rule prevents.</param>
public sealed record Chapter(string Name, string Title, string World, string Failure)
{
    private const int LongestSceneMs = 20_000;

    /// <summary>The first scene sets the stage, and the reader sees only its end.</summary>
    public required ImmutableArray<Scene> Scenes { get; init; }

    /// <summary>A question that the reader should be able to answer at the end.</summary>
    public required string Question { get; init; }

    public required string Answer { get; init; }

    /// <summary>Leads from the story to its failure.</summary>
    public required string Otherwise { get; init; }

    /// <summary>The labs in which a reader writes the story's rules, each with what it is about.</summary>
    public ImmutableArray<(string Name, string Subject)> Labs { get; init; } = [];

    /// <summary>The words that the story introduces.</summary>
    public IEnumerable<string> Words => Scenes.SelectMany(scene => scene.Text.Split('*').Where((_, i) => i % 2 == 1));

    /// <summary>When each scene ends, and when each deed happens.</summary>
    private (List<long> Ends, List<(long AtMs, Move Deed)> Deeds) Plan
    {
        get => field.Ends is null ? field = Rehearse() : field;
    }

    public long EndMs(int scene) => Plan.Ends[scene];

    /// <summary>Returns the cluster at the end of a scene.</summary>
    public Recording After(int scene)
    {
        var recording = new Recording(World);
        Play(recording, -1, EndMs(scene));
        return recording;
    }

    /// <summary>Lets the story's cluster run on until the given time.</summary>
    public void Play(Recording recording, long untilMs) => Play(recording, recording.NowMs, untilMs);

    private void Play(Recording recording, long fromMs, long untilMs)
    {
        foreach (var (atMs, deed) in Plan.Deeds)
        {
            if (atMs <= fromMs || atMs > untilMs) continue;
            recording.RunUntil(atMs);
            recording.Do(deed);
        }
        recording.RunUntil(untilMs);
    }

    private (List<long>, List<(long, Move)>) Rehearse()
    {
        var (recording, ends, deeds) = (new Recording(World), new List<long>(), new List<(long, Move)>());
        foreach (var scene in Scenes)
        {
            foreach (var (until, afterMs, moves) in scene.Cues)
            {
                if (!moves.IsEmpty) recording.RunUntil(recording.NowMs + (deeds.Count == 0 ? 0 : afterMs));
                foreach (var move in moves)
                    deeds.Add(recording.Do(move) ? (recording.NowMs, move) : throw Mistake($"can't do {move}"));
                for (var endMs = recording.NowMs + LongestSceneMs; !recording.Sentences.Contains(until);)
                    if (!recording.Replay(Deed.Wait.At()) || recording.NowMs > endMs) throw Mistake($"lacks '{until}'");
                recording.RunUntil(recording.NowMs);
            }
            ends.Add(recording.NowMs);
        }
        return (ends, deeds);

        InvalidOperationException Mistake(string what) => new($"the story {Name} {what}");
    }
}

/// <summary>A step of a <see cref="Chapter"/>. Its text has each new word between asterisks.</summary>
public sealed record Scene(string Text, params ImmutableArray<Cue> Cues);

/// <summary>Does the deeds after a pause, and lets the cluster run until a step is described by
/// <c>Sentence</c>.</summary>
public sealed record Cue(string Sentence, int AfterMs, ImmutableArray<Move> Deeds)
{
    public static Cue Until(string sentence, params ImmutableArray<Move> deeds) => new(sentence, 300, deeds);
}
