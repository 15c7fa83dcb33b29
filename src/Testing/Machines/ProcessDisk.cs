using Reference.Hosting;

namespace Reference.Testing.Machines;

/// <summary>One process's access to a disk, for one thread at a time. Disposing closes the process's files, and refuses
/// all its later calls, so a killed server writes nothing more.</summary>
/// <remarks>Flushes do nothing, because these machines never lose power.</remarks>
internal sealed class ProcessDisk(IDisk disk) : IDisk, IDisposable
{
    private readonly Lock _gate = new();
    private readonly HashSet<IDisposable> _open = [];
    private bool _isDisposed;

    public string Root => disk.Root;

    public bool Exists(string path)
    {
        using (Enter()) return disk.Exists(path);
    }

    public IReadOnlyList<string> List(string folder)
    {
        using (Enter()) return disk.List(folder);
    }

    public void CreateFolder(string folder)
    {
        using (Enter()) disk.CreateFolder(folder);
    }

    public IFile Open(string path, bool create)
    {
        using (Enter())
        {
            var file = disk.Open(path, create);
            _open.Add(file);
            return new OpenFile(this, file);
        }
    }

    public void Rename(string from, string to)
    {
        using (Enter()) disk.Rename(from, to);
    }

    public void RenameFolder(string from, string to)
    {
        using (Enter()) disk.RenameFolder(from, to);
    }

    public void Delete(string path)
    {
        using (Enter()) disk.Delete(path);
    }

    public void DeleteFolder(string folder)
    {
        using (Enter()) disk.DeleteFolder(folder);
    }

    public void FlushFolder(string folder)
    {
    }

    /// <summary>Always succeeds, because the folder belongs to one server, which runs one process at a time.</summary>
    public IDisposable TryLock(string path) => Open(path, create: true);

    public int? LockedBy(string path) => null;

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            foreach (var file in _open) file.Dispose();
            _open.Clear();
        }
    }

    private Lock.Scope Enter()
    {
        var scope = _gate.EnterScope();
        if (!_isDisposed) return scope;
        scope.Dispose();
        throw new IOException("the server has been killed");
    }

    private sealed class OpenFile(ProcessDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length
        {
            get
            {
                using (disk.Enter()) return file.Length;
            }
        }

        public long ModifiedMs
        {
            get
            {
                using (disk.Enter()) return file.ModifiedMs;
            }
        }

        public int Read(long offset, Span<byte> buffer)
        {
            using (disk.Enter()) return file.Read(offset, buffer);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            using (disk.Enter()) file.Write(offset, bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts)
        {
            using (disk.Enter()) file.Write(offset, parts);
        }

        public void Backdate(long modifiedMs)
        {
            using (disk.Enter()) file.Backdate(modifiedMs);
        }

        public void SetLength(long length)
        {
            using (disk.Enter()) file.SetLength(length);
        }

        public void Preallocate(long length)
        {
            if (Length < length) SetLength(length);
        }

        public void Flush()
        {
        }

        public Task FlushAsync() => Task.CompletedTask;

        public void Dispose()
        {
            lock (disk._gate)
            {
                disk._open.Remove(file);
                file.Dispose();
            }
        }
    }
}
