namespace Reference.Simulation;

/// <summary>Describes one change to a simulated disk.</summary>
/// <param name="Kind">The kind of the change.</param>
/// <param name="Path">The file's name. Empty if only the file's content changes.</param>
/// <param name="File">The number that identifies the file, or 0 for a rename or a deletion.</param>
/// <param name="To">The file's new name.</param>
/// <param name="At">The offset of the written bytes, or the file's new length.</param>
/// <param name="Bytes">The written bytes.</param>
internal sealed record DiskChange(
    DiskChange.Operation Kind, string Path, int File, string To = "", long At = 0, byte[]? Bytes = null)
{
    internal enum Operation { Create, Rename, Delete, Write, SetLength }

    /// <summary>Whether this change to the simulated disk survives a loss of power.</summary>
    public bool IsDurable { get; set; }

    /// <summary>Whether this disk operation creates, renames or deletes a file, as opposed to changing a file's
    /// content.</summary>
    public bool ChangesName => Kind is Operation.Create or Operation.Rename or Operation.Delete;
}

/// <summary>The files on a simulated disk, either as a running process sees them or as they would be after a power
/// failure.</summary>
internal sealed class DiskImage
{
    /// <summary>Maps each file name to a number that identifies the file, like an inode number.</summary>
    public SortedDictionary<string, int> Names { get; } = new(StringComparer.Ordinal);

    /// <summary>The content of each file. The key is a number that identifies the file, like an inode number.</summary>
    public Dictionary<int, Content> Files { get; } = [];

    public DiskImage Copy()
    {
        var copy = new DiskImage();
        foreach (var (name, file) in Names) copy.Names.Add(name, file);
        foreach (var (file, content) in Files)
            if (Names.ContainsValue(file)) copy.Files.Add(file, content.Copy());
        return copy;
    }

    public void Apply(DiskChange change)
    {
        switch (change.Kind)
        {
            case DiskChange.Operation.Create:
                Names[change.Path] = change.File;
                Files.TryAdd(change.File, new());
                break;
            case DiskChange.Operation.Rename:
                if (Names.Remove(change.Path, out var file)) Names[change.To] = file;
                break;
            case DiskChange.Operation.Delete:
                Names.Remove(change.Path);
                break;
            case DiskChange.Operation.Write:
                ContentOf(change.File).Write(change.At, change.Bytes!);
                break;
            case DiskChange.Operation.SetLength:
                ContentOf(change.File).SetLength(change.At);
                break;
        }
    }

    private Content ContentOf(int file) => Files.TryGetValue(file, out var content) ? content : Files[file] = new();

    /// <summary>Contains the bytes of a file. Zeros at the end of the file take no memory.</summary>
    internal sealed class Content
    {
        private byte[] _bytes = [];

        public long Length { get; private set; }

        public Content Copy() => new() { _bytes = [.. _bytes], Length = Length };

        public void Write(long at, byte[] bytes)
        {
            var end = (int)at + bytes.Length;
            if (_bytes.Length < end) Array.Resize(ref _bytes, Math.Max(end, _bytes.Length * 2));
            bytes.CopyTo(_bytes, at);
            Length = Math.Max(Length, end);
        }

        public void SetLength(long length)
        {
            if (length < _bytes.Length) Array.Resize(ref _bytes, (int)length);
            Length = length;
        }

        public int Read(long at, Span<byte> buffer)
        {
            var count = (int)Math.Clamp(Length - at, 0, buffer.Length);
            buffer[..count].Clear();
            if (at < _bytes.Length) _bytes.AsSpan((int)at, Math.Min(count, _bytes.Length - (int)at)).CopyTo(buffer);
            return count;
        }
    }
}
