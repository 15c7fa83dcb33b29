using System.Buffers.Binary;
using MessagePack;
using Reference.Hosting;

namespace Reference.Wire.Traces;

/// <summary>The result of replaying the trace of a process.</summary>
/// <param name="Cores">The kind, the name and the number of steps of each state machine in the trace.</param>
/// <param name="TornBytes">The size of an incomplete frame at the end of the file. A killed process may leave
/// one.</param>
/// <param name="Difference">Describes the first step that differs from the trace or violates an invariant. Null if no
/// step does.</param>
public sealed record ReplayReport(IReadOnlyList<(string Kind, string Name, long Steps)> Cores, long TornBytes,
    string? Difference)
{
    /// <summary>Whether every step has the same result as in the trace, and violates no invariant.</summary>
    public bool Conforms => Difference is null;
}

/// <summary>Repeats the steps of a trace. This class gives the recorded inputs to the protocols' state machines, and
/// compares the results with the trace. It also checks the invariants.</summary>
public static class Replay
{
    private const int LongestFrame = 1 << 30;

    /// <summary>Replays a trace until it ends or until a result differs.</summary>
    /// <exception cref="InvalidDataException">The stream doesn't contain a trace.</exception>
    public static ReplayReport Run(Stream trace)
    {
        ReadMagic(trace);
        List<IReplayedCore> cores = [];
        var codec = new TraceCodec();
        string? difference = null;
        var end = trace.Position;
        while (difference is null && ReadFrame(trace) is { } frame)
        {
            difference = Take(codec, cores, frame, _ => true);
            end = trace.Position;
        }
        return new([.. cores.Select(c => (c.Kind, c.Name, c.Steps))], difference is null ? trace.Length - end
            : 0, difference);
    }

    /// <summary>Replays the steps of one state machine in the first <c>length</c> bytes of a trace. Returns the last
    /// state, or null if these bytes don't contain the state machine.</summary>
    /// <exception cref="InvalidDataException">The stream doesn't contain a trace, or a replayed step differs from the
    /// recorded step.</exception>
    public static TState? StateAt<TState, TInput, TEffect>(Stream trace, long length,
        TracedCore<TState, TInput, TEffect> kind, string name)
        where TState : class, IFingerprinted
        where TInput : class
        where TEffect : class
    {
        ReadMagic(trace);
        List<IReplayedCore> cores = [];
        var codec = new TraceCodec();
        Predicate<IReplayedCore> isWanted = core => core.Kind == kind.Kind && core.Name == name;
        while (ReadFrame(trace) is { } frame && trace.Position <= length)
            if (Take(codec, cores, frame, isWanted) is { } difference) throw new InvalidDataException(difference);
        return (cores.FindLast(isWanted) as ReplayedCore<TState, TInput, TEffect>)?.State;
    }

    private static void ReadMagic(Stream trace)
    {
        var magic = new byte[TraceWriter.Magic.Length];
        if (trace.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false) < magic.Length
            || !TraceWriter.Magic.SequenceEqual(magic))
            throw new InvalidDataException("this isn't a trace in the format of this build");
    }

    private static string? Take(TraceCodec codec, List<IReplayedCore> cores, byte[] frame,
        Predicate<IReplayedCore> isWanted)
    {
        var reader = new MessagePackReader(frame);
        var kind = reader.ReadInt32();
        var number = reader.ReadInt32();
        if (kind == TraceWriter.StepFrame)
        {
            if (isWanted(cores[number])) return cores[number].Step(codec, ref reader);
            codec.ReadAny(ref reader); // even a skipped step may define a type name that later frames use
            return null;
        }

        var core = reader.ReadString();
        var name = reader.ReadString()!;
        var header = new object[reader.ReadArrayHeader()];
        for (var i = 0; i < header.Length; i++) header[i] = codec.ReadAny(ref reader);
        var definition = TracedCores.All.FirstOrDefault(c => c.Kind == core)
            ?? throw new InvalidDataException($"the trace contains a state machine of the unknown kind {core}");
        cores.Add(definition.Replay(name, header));
        return null;
    }

    private static byte[]? ReadFrame(Stream trace)
    {
        Span<byte> header = stackalloc byte[TraceWriter.FrameHeader];
        if (trace.ReadAtLeast(header, header.Length, throwOnEndOfStream: false) < header.Length) return null;
        var length = BinaryPrimitives.ReadInt32BigEndian(header);
        if (length is < 0 or > LongestFrame) return null;
        var frame = new byte[length];
        if (trace.ReadAtLeast(frame, length, throwOnEndOfStream: false) < length) return null;
        return BinaryPrimitives.ReadUInt32BigEndian(header[4..]) == Crc32C.Of(frame) ? frame : null;
    }
}

/// <summary>A state machine in a replay, which gets the recorded inputs of a trace.</summary>
public interface IReplayedCore
{
    string Kind { get; }

    string Name { get; }

    long Steps { get; }

    /// <summary>Repeats the next step of the trace. Returns null if the result is the same, or else a description of
    /// the difference.</summary>
    string? Step(TraceCodec codec, ref MessagePackReader reader);
}

/// <inheritdoc cref="IReplayedCore"/>
public sealed class ReplayedCore<TState, TInput, TEffect> : IReplayedCore
    where TState : IFingerprinted
    where TInput : class
    where TEffect : class
{
    private readonly TracedCore<TState, TInput, TEffect> _core;
    private readonly Func<TState, TInput, Step<TState, TEffect>> _take;
    private TState _state;

    public ReplayedCore(TracedCore<TState, TInput, TEffect> core, string name, IReadOnlyList<object> header)
    {
        (_core, Name) = (core, name);
        (_state, _take) = core.Begin(header);
    }

    public string Kind => _core.Kind;

    public string Name { get; }

    public long Steps { get; private set; }

    public TState State => _state;

    public string? Step(TraceCodec codec, ref MessagePackReader reader)
    {
        var input = (TInput)codec.ReadAny(ref reader);
        var (effects, state) = (reader.ReadUInt64(), reader.ReadUInt64());
        var texts = new string[reader.ReadArrayHeader()];
        for (var i = 0; i < texts.Length; i++) texts[i] = reader.ReadString() ?? "";

        var before = _state;
        var step = _take(before, input);
        var place = $"{Kind} {Name}, step {Steps}, {input}";
        if (TracedCore<TState, TInput, TEffect>.HashOf(step.Effects) != effects)
        {
            return $"{place}: the trace has the effects [{string.Join("; ", texts)}], "
                + $"but the replay returned [{string.Join("; ", step.Effects)}]";
        }
        if (_core.HashOf(step.State, Steps) != state)
            return $"{place}: the state after this step differs from the trace: {step.State}";
        foreach (var claim in TracedCore<TState, TInput, TEffect>.IsWhole(Steps) ? _core.OfNodes : [])
            if (!claim.Holds(step.State)) return $"{place}: violates {claim}";
        foreach (var claim in _core.OfSteps)
            if (!claim.Holds((before, step.State))) return $"{place}: violates {claim}";

        _state = step.State;
        Steps++;
        return null;
    }
}
