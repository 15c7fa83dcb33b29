using System.Runtime.ExceptionServices;
using Reference.Hosting;

namespace Reference.Broker.Storage;

internal sealed partial class FilePool
{
    /// <summary>A file that has a descriptor only some of the time. It must be disposed before its path gets another
    /// file. The pool's lock guards all fields, and is never held across a call to the disk.</summary>
    private sealed class PooledFile : IFile
    {
        private readonly FilePool _pool;
        private readonly IDisk _disk;
        private IFile? _file;
        private LinkedListNode<PooledFile>? _place;
        private IOException? _failure;
        private long _changes;
        private long _flushed = -1;     // so the first flush is real: a killed process may have left unflushed writes
        private int _users;
        private bool _wasUsed, _isDisposed;

        public PooledFile(FilePool pool, IDisk disk, string path, bool create)
        {
            (_pool, _disk, Path) = (pool, disk, path);
            _users = 1;
            Open(create, isFirstTime: true);
            EndUse(hasChanged: false);
        }

        public string Path { get; }

        public long Length
        {
            get
            {
                using var use = Use(changes: false, keepsOpen: false);
                return use.File.Length;
            }
        }

        public long ModifiedMs
        {
            get
            {
                using var use = Use(changes: false);
                return use.File.ModifiedMs;
            }
        }

        private bool IsDirty => _changes > Math.Max(_flushed, 0);

        public int Read(long offset, Span<byte> buffer)
        {
            using var use = Use(changes: false);
            return use.File.Read(offset, buffer);
        }

        IFile? IFile.Lend(long offset, int length)
        {
            using var use = Use(changes: false);
            return use.File.Lend(offset, length);
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            using var use = Use(changes: true);
            use.File.Write(offset, bytes);
        }

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> parts)
        {
            using var use = Use(changes: true);
            use.File.Write(offset, parts);
        }

        public void SetLength(long length)
        {
            using var use = Use(changes: true);
            use.File.SetLength(length);
        }

        public void Preallocate(long length)
        {
            using var use = Use(changes: true);
            use.File.Preallocate(length);
        }

        public void Backdate(long modifiedMs)
        {
            using var use = Use(changes: false);
            use.File.Backdate(modifiedMs);
        }

        public void Reserve(long offset, long length)
        {
            using var use = Use(changes: false);
            use.File.Reserve(offset, length);
        }

        public void Flush()
        {
            if (IsOnDisk()) return;
            using var use = Use(changes: false);
            use.File.Flush();
            NoteFlushed(use.Changes);
        }

        public async Task FlushAsync()
        {
            if (IsOnDisk()) return;
            using var use = Use(changes: false);
            await use.File.FlushAsync().ConfigureAwait(false);
            NoteFlushed(use.Changes);
        }

        public void Dispose()
        {
            IFile? closing;
            using (_pool._gate.Enter()) (_isDisposed, closing) = (true, Detach());
            closing?.Dispose();
        }

        /// <summary>Returns whether the file hasn't been used since the last call.</summary>
        public bool IsIdle()
        {
            var isIdle = _users == 0 && !_wasUsed;
            _wasUsed = false;
            return isIdle;
        }

        /// <summary>Reserves the file for <see cref="RetireAsync"/>, and returns its descriptor. The caller holds the
        /// pool's lock.</summary>
        public IFile BeginRetiring()
        {
            _pool._retiring++;
            _users++;
            return _file!;
        }

        /// <summary>Gives up the descriptor, but only after a flush. The kernel may forget a failed write once nobody
        /// has the file open, and a later flush would then succeed. A file that is in use again stays open.</summary>
        [Rule("LIMIT-FILES-2")]
        public async Task RetireAsync(IFile file, bool atOnce)
        {
            try
            {
                if (UnflushedChanges() is { } changes)
                {
                    if (atOnce) file.Flush();
                    else await file.FlushAsync().ConfigureAwait(false);
                    NoteFlushed(changes);
                }
            }
            catch (ObjectDisposedException)
            {
                // The file or its disk was closed meanwhile.
            }
            catch (IOException e)
            {
                Fail(e);
            }
            EndRetiring()?.Dispose();
        }

        private long? UnflushedChanges()
        {
            using (_pool._gate.Enter()) return IsDirty ? _changes : null;
        }

        private IFile? EndRetiring()
        {
            using (_pool._gate.Enter())
            {
                _pool._retiring--;
                return --_users == 0 && (!IsDirty || _failure is not null) ? Detach() : null;
            }
        }

        private void Fail(IOException failure)
        {
            using (_pool._gate.Enter()) _failure ??= failure;
            _pool._failed.TrySetException(failure);
        }

        private bool IsOnDisk()
        {
            using (_pool._gate.Enter()) return _flushed == _changes && !_isDisposed;
        }

        /// <summary>The kernel reports a failure only once, so it counts for all later flushes too.</summary>
        [Rule("LIMIT-FILES-2")]
        private void NoteFlushed(long changes)
        {
            using (_pool._gate.Enter())
            {
                if (_failure is not null) ExceptionDispatchInfo.Throw(_failure);
                _flushed = Math.Max(_flushed, changes);
            }
        }

        private Usage Use(bool changes, bool keepsOpen = true)
        {
            Usage use;
            using (_pool._gate.Enter())
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                (_users, _wasUsed) = (_users + 1, _wasUsed || keepsOpen);
                if (changes) CountChange();
                use = new(this, _file!, _changes, changes);
                if (_file is not null) return use;
            }
            try
            {
                return use with { File = Open(create: false, isFirstTime: false) };
            }
            catch
            {
                use.Dispose();
                ObjectDisposedException.ThrowIf(_isDisposed, this);     // The file may be gone for that reason.
                throw;
            }
        }

        /// <summary>A change counts again at its end, because a flush that began meanwhile may have missed it.
        /// </summary>
        [Rule("LOG-FLUSH-1")]
        private void EndUse(bool hasChanged)
        {
            using (_pool._gate.Enter())
            {
                _users--;
                if (hasChanged) CountChange();
            }
        }

        private void CountChange() => _changes++;

        /// <summary>Returns the file's descriptor. If two threads open the file together, the first one's stays.
        /// </summary>
        /// <param name="isFirstTime">The file is then the next to go, unless it is read or written first. Otherwise the
        /// empty indexes of new segments would push out the log files, at a flush each.</param>
        private IFile Open(bool create, bool isFirstTime)
        {
            _pool.MakeRoom(_disk);
            var opened = _disk.Open(Path, create);
            IFile? kept;
            using (_pool._gate.Enter())
            {
                if (_file is null && !_isDisposed)
                    (_file, _place) = (opened, isFirstTime ? _pool._open.AddFirst(this) : _pool._open.AddLast(this));
                kept = _file;
            }
            if (kept != opened) opened.Dispose();
            return kept ?? throw new ObjectDisposedException(Path);
        }

        /// <summary>Returns the descriptor, which the caller closes after it has released the pool's lock.</summary>
        private IFile? Detach()
        {
            var file = _file;
            if (file is not null) _pool._open.Remove(_place!);
            (_file, _place) = (null, null);
            return file;
        }

        /// <summary>Keeps the file from being retired until it is disposed.</summary>
        private readonly record struct Usage(PooledFile Owner, IFile File, long Changes, bool IsChange) : IDisposable
        {
            public void Dispose() => Owner.EndUse(IsChange);
        }
    }
}
