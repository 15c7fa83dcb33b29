using System.Globalization;

namespace Reference.Checking.Playing;

/// <summary>The data that is needed to replay a simulated run and to show one of its steps. The web page stores this
/// data in its URL.</summary>
/// <param name="World">The name of the simulation.</param>
/// <param name="Off">The ids of the bugs that are injected into the simulation, separated by commas.</param>
/// <param name="Moves">The events of the run, in the notation of <see cref="MoveText"/>.</param>
/// <param name="Step">The step that the user has selected, or null for the last step.</param>
/// <param name="Checksums">A checksum of two characters for each step, or an empty string. The checksums reveal whether
/// a later version of the code behaves differently.</param>
public sealed record Address(string World, string Off, string Moves, int? Step = null, string Checksums = "")
{
    private const string Version = "1";
    private const string Digits = "0123456789abcdefghijklmnopqrstuv";

    /// <summary>Returns the web address that replays a run up to the given state.</summary>
    public static Address Of(string world, string off, Moment last)
    {
        var steps = last.Path()[1..];
        var moves = MoveText.Write(steps.Select(s => s.Move));
        return new(world, off, moves, null, string.Concat(steps.Select(ChecksumOf)));
    }

    /// <summary>Reads the parameters that follow the question mark in a web address.</summary>
    public static Dictionary<string, string> Parameters(string address)
    {
        var values = new Dictionary<string, string>();
        foreach (var pair in address[(address.IndexOf('?', StringComparison.Ordinal) + 1)..].Split('&'))
            if (pair.Split('=', 2) is [var name, var value]) values[name] = Uri.UnescapeDataString(value);
        return values;
    }

    /// <exception cref="InvalidDataException">The text isn't the address of a run.</exception>
    public static Address Parse(string address)
    {
        var values = Parameters(address);
        if (values.GetValueOrDefault("v", Version) != Version)
            throw new InvalidDataException("the address comes from a newer version of this page");
        if (Value("world") is "") throw new InvalidDataException("the address names no simulation");
        int? step = int.TryParse(Value("step"), CultureInfo.InvariantCulture, out var number) ? number : null;
        return new(Value("world"), Value("off"), Value("moves"), step, Value("check"));

        string Value(string name) => values.GetValueOrDefault(name, "");
    }

    /// <summary>Replays the run, and stops early if an event is impossible. Returns the last state, and the number of
    /// the first step that differs from the recorded run. The number is null if no step differs.</summary>
    public (Moment Last, int? DiffersAt) Replay(Moment first)
    {
        var (at, differsAt) = (first, (int?)null);
        foreach (var move in MoveText.Read(Moves))
        {
            if (at.After(move) is not { } next) return (at, differsAt ?? at.Number + 1);
            var expected = Checksums.Length >= 2 * next.Number ? Checksums.Substring(2 * at.Number, 2) : null;
            if (expected is not null && expected != ChecksumOf(next)) differsAt ??= next.Number;
            at = next;
        }
        return (at, differsAt);
    }

    /// <summary>Returns the part of the web address that begins with <c>#</c>.</summary>
    public override string ToString() => $"#play?v={Version}&world={World}&off={Off}&moves={Moves}"
        + (Checksums is "" ? "" : $"&check={Checksums}") + (Step is null ? "" : $"&step={Step}");

    /// <summary>Returns a checksum of the nodes' roles, their logs and the messages in flight after a step. A web link
    /// that replays a simulated run contains this checksum. Descriptive texts are left out, so that rewording them
    /// doesn't break old links.</summary>
    private static string ChecksumOf(Moment step)
    {
        var hash = new Fingerprint(0);
        foreach (var node in step.Picture.Nodes)
        {
            hash.Add((int)node.Role);

            // In released links, all records of a broker that is down count as one log.
            var isOneLog = node is { Role: NodeRole.Down, HasPageCache: true };
            AddLog(isOneLog ? [] : node.Memory);
            AddLog(isOneLog ? [.. node.Disk, .. node.Memory] : node.Disk);
        }
        foreach (var message in step.Picture.InFlight) hash.Add(message.From * 100 + message.To);
        hash.Add(step.Broken is null);
        return $"{Digits[(int)(hash.Value & 31)]}{Digits[(int)(hash.Value >> 5 & 31)]}";

        void AddLog(ImmutableArray<Block> blocks)
        {
            foreach (var block in blocks)
                if (block.Kind != BlockKind.Other) hash.Add(block.Text);
            hash.Add(0);
        }
    }
}
