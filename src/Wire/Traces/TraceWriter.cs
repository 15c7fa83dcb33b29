using System.Buffers;
using System.Buffers.Binary;
using MessagePack;
using Reference.Hosting;

namespace Reference.Wire.Traces;

/// <summary>Records the inputs and effects of a process's state machines in a file. The option <c>--trace FILE</c>
/// turns the recording on.</summary>
/// <remarks>The file begins with <c>RFTRACE2</c>, followed by frames. A frame consists of its length (int32) and
/// CRC-32C (uint32), both big-endian, and of its content in MessagePack. The first frame of a state machine contains 1,
/// its number, kind and name, and its header values. The frame of a step contains 2, the number of the state machine,
/// the input, hashes of the effects and of the new state, and the effects as text. If the process is killed, everything
/// that it had flushed can still be read.</remarks>
public sealed class TraceWriter : IDisposable
{
    internal const int CoreFrame = 1, StepFrame = 2, FrameHeader = 8;
    private const int FlushBytes = 32 * 1024;

    private readonly IFile _file;
    private readonly object _gate = new();
    private readonly TraceCodec _codec = new();
    private readonly ArrayBufferWriter<byte> _frame = new();
    private readonly ArrayBufferWriter<byte> _waiting = new();
    private long _length;
    private int _cores;

    /// <summary>Starts a trace in an open file. The old content of the file is deleted.</summary>
    public TraceWriter(IFile file)
    {
        _file = file;
        file.SetLength(0);
        _waiting.Write(Magic);
        Flush();
    }

    /// <summary>Starts a trace in the file with the given path.</summary>
    /// <exception cref="UserError">The file can't be written.</exception>
    public static TraceWriter At(string path)
    {
        try
        {
            var full = Path.GetFullPath(path);
            return new(new FileDisk(Path.GetDirectoryName(full)!).Open(Path.GetFileName(full), create: true));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"--trace needs a file that can be written, but {path} can't: {e.Message}");
        }
    }

    public static ReadOnlySpan<byte> Magic => "RFTRACE2"u8;

    /// <summary>Returns an observer that records the steps of one state machine.</summary>
    /// <param name="core">The kind of the state machine.</param>
    /// <param name="name">The name of the state machine. It must be unique among state machines of this kind.</param>
    /// <param name="header">The settings and the initial state of the state machine.</param>
    public IStepObserver<TState, TInput, TEffect> Of<TState, TInput, TEffect>(TracedCore<TState, TInput, TEffect> core,
        string name, params object[] header)
        where TState : IFingerprinted
        where TInput : class
        where TEffect : class
    {
        lock (_gate)
        {
            var writer = new MessagePackWriter(_frame);
            writer.Write(CoreFrame);
            writer.Write(_cores);
            writer.Write(core.Kind);
            writer.Write(name);
            writer.WriteArrayHeader(header.Length);
            foreach (var value in header) _codec.WriteAny(ref writer, value);
            writer.Flush();
            EndFrame();
            return new Observer<TState, TInput, TEffect>(this, core, _cores++);
        }
    }

    /// <summary>Writes all recorded steps to the file. The steps survive if the process is killed afterwards.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (_waiting.WrittenCount == 0) return;
            _file.Write(_length, _waiting.WrittenSpan);
            _length += _waiting.WrittenCount;
            _waiting.ResetWrittenCount();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Flush();
        _file.Dispose();
    }

    private void EndFrame()
    {
        var header = _waiting.GetSpan(FrameHeader);
        BinaryPrimitives.WriteInt32BigEndian(header, _frame.WrittenCount);
        BinaryPrimitives.WriteUInt32BigEndian(header[4..], Crc32C.Of(_frame.WrittenSpan));
        _waiting.Advance(FrameHeader);
        _waiting.Write(_frame.WrittenSpan);
        _frame.ResetWrittenCount();
        if (_waiting.WrittenCount > FlushBytes) Flush();
    }

    private sealed class Observer<TState, TInput, TEffect>(TraceWriter trace, TracedCore<TState, TInput, TEffect> core,
        int number) : IStepObserver<TState, TInput, TEffect>
        where TState : IFingerprinted
        where TInput : class
        where TEffect : class
    {
        private long _steps;

        public void Stepped(TState before, TInput input, in Step<TState, TEffect> step)
        {
            var effects = TracedCore<TState, TInput, TEffect>.HashOf(step.Effects);
            var state = core.HashOf(step.State, _steps++);
            lock (trace._gate)
            {
                var writer = new MessagePackWriter(trace._frame);
                writer.Write(StepFrame);
                writer.Write(number);
                trace._codec.WriteAny(ref writer, input);
                writer.Write(effects);
                writer.Write(state);
                writer.WriteArrayHeader(step.Effects.Length);
                foreach (var effect in step.Effects) writer.Write(effect.ToString());
                writer.Flush();
                trace.EndFrame();
            }
        }
    }
}
