using System.Diagnostics;
using Reference.Checking.Playing;
using Reference.Worlds.Playground;
using Reference.Worlds.Running;

namespace Reference.Page.Playing;

/// <summary>Steps through the recent past of a running cluster. Its address has the older moves in the parameter
/// <c>past</c>.</summary>
public sealed partial class Player
{
    /// <summary>The cluster whose recent steps the run shows, or null for any other run.</summary>
    public Recording? Paused { get; private set; }

    /// <summary>Returns an address that opens a running cluster, paused at this moment.</summary>
    public static string AddressOf(Recording recording) =>
        AddressOf(recording.Recent(), new(recording.World), recording);

    public void Pause(Recording recording)
    {
        (Scenario, Paused, ShownRules) = (new(recording.World), recording, []);
        Show(new(recording.Recent()));
        At = Run.Last.Number;
    }

    /// <summary>Opens the address of a paused cluster. A long past takes a while, so the method reports its progress in
    /// percent, and lets the browser work in between.</summary>
    /// <exception cref="InvalidDataException">The address doesn't describe a run.</exception>
    public async Task OpenPausedAsync(string text, Action<long> progress, CancellationToken cancel)
    {
        var (address, past) = (Address.Parse(text), Address.Parameters(text).GetValueOrDefault("past", ""));
        if (address.Off is not "") throw new InvalidDataException("a running cluster has all its rules");
        if (Paused?.World != address.World || Paused.Past != past)
            Pause(await RepeatAsync(address.World, past, progress, cancel));
        var (last, differsAt) = address.Replay(Run.Path[0]);
        Show(new(last));
        (At, Note) = differsAt is { } step ? (step, DiffersNote(step)) : (address.Step ?? last.Number, null);
    }

    private static string AddressOf(Moment last, Scenario scenario, Recording? paused) =>
        $"{Address.Of(scenario.World, scenario.Off, last)}{(paused?.Past is [_, ..] past ? $"&past={past}" : "")}";

    private static async Task<Recording> RepeatAsync(
        string world, string past, Action<long> progress, CancellationToken cancel)
    {
        var (recording, (moves, count)) = (new Recording(world), Recording.ReadPast(past));
        var (done, sinceRest) = (0L, Stopwatch.StartNew());
        foreach (var move in moves)
        {
            done++;
            // In the run of another release, a click may have come after a longer silence than there is in this one.
            if (!recording.Replay(move) && !recording.Replay(move with { Detail = 0 }))
                throw new InvalidDataException($"the run's past differs from the shared one at its step {done}");
            if (sinceRest.ElapsedMilliseconds < 200) continue;
            progress(100 * done / count);
            await Task.Delay(1, cancel);
            sinceRest.Restart();
        }
        recording.ForgetRecent();
        return recording;
    }
}
