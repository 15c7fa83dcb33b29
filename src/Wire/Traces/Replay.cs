using MessagePack;

namespace Reference.Wire.Traces;

/// <summary>The result of replaying the trace of a process.</summary>
/// <param name="Cores">The kind, the name and the number of steps of each state machine in the trace.</param>
/// <param name="TornBytes">The size of an incomplete frame at the end of the file. A killed process may leave
/// one.</param>
/// <param name="Difference">Describes the first problem: a step that differs from the trace, a violated invariant, or
/// damage to the file. Null if there is no problem.</param>
public sealed record ReplayReport(IReadOnlyList<(string Kind, string Name, long Steps)> Cores, long TornBytes,
    string? Difference)
{
    /// <summary>Whether every step has the same result as in the trace, and violates no invariant.</summary>
    public bool Conforms => Difference is null;

    /// <summary>Whether the proved models couldn't check a server's steps, because the program references neither a
    /// server's package nor Reference.Models.</summary>
    public bool LacksModels { get; init; }

    /// <summary>The kinds of state machine whose states had other fields in the trace's format, so that only the types
    /// of their effects were compared.</summary>
    internal IReadOnlyList<string> PartlyCompared { get; init; } = [];

    /// <summary>The problems after <see cref="Difference"/>: one for each other state machine, and damage.</summary>
    internal IReadOnlyList<string> LaterDifferences { get; init; } = [];
}

/// <summary>Repeats the steps of a trace. This class gives the recorded inputs to the protocols' state machines, and
/// compares the results with the trace. It also checks the invariants.</summary>
public sealed class Replay
{
    private readonly TraceCodec _codec;
    private readonly List<IReplayedCore> _cores = [];
    private readonly List<string> _effectNames = [];
    private readonly Predicate<IReplayedCore> _isWanted;
    private readonly OrderedDictionary<IReplayedCore, string> _differences = [];

    private Replay(int format, Predicate<IReplayedCore> isWanted) =>
        (_codec, _isWanted) = (new() { Format = format }, isWanted);

    /// <summary>Replays each state machine of a trace until the trace ends, or until one of its results differs.
    /// </summary>
    /// <exception cref="InvalidDataException">The stream doesn't contain a trace.</exception>
    public static ReplayReport Run(Stream trace)
    {
        var frames = new TraceFrames(trace, trace.Length);
        var replay = new Replay(frames.Format, _ => true);
        try
        {
            replay.ReadAll(frames);
            foreach (var core in replay._cores.Except(replay._differences.Keys)) core.CheckLastState();
            return replay.Report(frames.RemainingBytes, difference: null);
        }
        catch (InvalidDataException e)
        {
            return replay.Report(tornBytes: 0, e.Message);
        }
    }

    /// <summary>Replays the steps of one state machine, using only the first <c>length</c> bytes of a trace. Returns
    /// the state after those steps, or null if those bytes contain nothing about the state machine.</summary>
    /// <exception cref="InvalidDataException">The stream doesn't contain a trace, or a replayed step differs from the
    /// recorded step.</exception>
    public static TState? StateAt<TState, TInput, TEffect>(Stream trace, long length,
        TracedCore<TState, TInput, TEffect> kind, string name)
        where TState : class, IFingerprinted
        where TInput : class
        where TEffect : class
    {
        var frames = new TraceFrames(trace, length);
        var replay = new Replay(frames.Format, core => core.Kind == kind.Kind && core.Name == name);
        replay.ReadAll(frames);
        if (replay._differences.Count > 0) throw new InvalidDataException(replay._differences.GetAt(0).Value);
        return (replay._cores.FindLast(replay._isWanted) as ReplayedCore<TState, TInput, TEffect>)?.State;
    }

    private ReplayReport Report(long tornBytes, string? difference) =>
        new([.. _cores.Select(core => (core.Kind, core.Name, core.Steps))], tornBytes,
            _differences.Values.FirstOrDefault(difference))
        {
            LaterDifferences = [.. _differences.Values.Append(difference).OfType<string>().Skip(1)],
            LacksModels = _cores.Exists(core => core.LacksModel),
            PartlyCompared = [.. _cores.Where(core => core.Steps > 0).Select(core => core.Kind).Distinct()
                .Where(kind => !TraceFormat.HashesAlike(_codec.Format, kind))],
        };

    private void ReadAll(TraceFrames frames)
    {
        try
        {
            while (frames.TryRead(out var content)) ReadEntries(new(content));
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException
            or InvalidCastException or ArgumentException)
        {
            throw new InvalidDataException($"an entry doesn't have the format of this build: {e.Message}", e);
        }
    }

    private void ReadEntries(MessagePackReader reader)
    {
        while (!reader.End)
        {
            switch ((EntryKind)reader.ReadInt32())
            {
                case EntryKind.Start: ReadStart(ref reader); break;
                case EntryKind.Step: ReadStep(ref reader); break;
                case var kind: throw new InvalidDataException($"an entry has the unknown kind {kind}");
            }
        }
    }

    private void ReadStart(ref MessagePackReader reader)
    {
        var kind = reader.ReadString();
        var name = reader.ReadString()!;
        var header = new object[reader.ReadArrayHeader()];
        for (var i = 0; i < header.Length; i++) header[i] = _codec.ReadAny(ref reader);
        var definition = TracedCores.All.FirstOrDefault(core => core.Kind == kind)
            ?? throw new InvalidDataException($"the trace contains a state machine of the unknown kind {kind}");
        _cores.Add(definition.Replay(name, header));
    }

    private void ReadStep(ref MessagePackReader reader)
    {
        var core = _cores[reader.ReadInt32()];
        var input = _codec.ReadAny(ref reader);
        var hashes = new StepHashes(reader.ReadUInt32(), reader.ReadUInt32());
        _effectNames.Clear();
        for (var left = reader.ReadArrayHeader(); left > 0; left--) _effectNames.Add(_codec.ReadName(ref reader));
        if (!_isWanted(core) || _differences.ContainsKey(core)) return;
        try
        {
            core.Repeat(input, TraceFormat.HashesAlike(_codec.Format, core.Kind) ? hashes : null, _effectNames);
        }
        catch (InvalidDataException e)
        {
            _differences.Add(core, e.Message);
        }
    }
}
