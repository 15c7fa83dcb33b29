using Reference.Checking.Purity;

namespace Reference.Checking;

public static partial class Explorer
{
    /// <summary>A checkpoint has the fingerprints and origins, but no state. Those that wait are computed again from
    /// their origins, so a model needs no serialiser.</summary>
    private sealed partial class Search<TState>
    {
        private void Save(BinaryWriter to)
        {
            List<Item<TState>[]> found = [];
            var frontier = 0L;
            foreach (var worker in _workers) worker.HandOver(found, ref frontier);
            to.Write(_states);
            to.Write(_peak);
            to.Write(_depth);
            foreach (var sum in _levelSums) to.Write(sum);
            to.Write(_workers.Sum(w => w.Transitions));
            for (var kind = 0; kind < _workers[0].Counters.Length; kind++)
                for (var i = 0; i < _workers[0].Counters[kind].Length; i++)
                    to.Write(_workers.Sum(w => w.Counters[kind][i]));
            foreach (var fingerprint in _seen.All) to.Write(fingerprint);
            _origins.Save(to);
            SaveLevel(to, _level.Skip(_next));
            SaveLevel(to, found);
        }

        private void SaveLevel(BinaryWriter to, IEnumerable<Item<TState>[]> level)
        {
            foreach (var chunk in level)
                for (var i = 0; i < chunk.Length && chunk[i].Number != Origins.None; i++)
                {
                    to.Write(chunk[i].Number);
                    to.Write(_model.Fingerprint(chunk[i].State) & _mask);
                }
            to.Write(Origins.None);
        }

        private void Load(BinaryReader from)
        {
            (_states, _peak, _depth) = (from.ReadInt64(), from.ReadInt64(), from.ReadInt32());
            while (_levelSums.Count <= _depth) _levelSums.Add(from.ReadUInt64());
            _workers[0].Transitions = from.ReadInt64();
            foreach (var counter in _workers[0].Counters)
                for (var i = 0; i < counter.Length; i++) counter[i] = from.ReadInt64();
            while (IsFull) _seen.Grow();
            for (var i = 0L; i < _states; i++) _seen.Add(from.ReadUInt64());
            _origins.Load(from);
            LoadLevel(from, _depth);
            EndLevel();
            LoadLevel(from, _depth + 1);
        }

        /// <summary>Neighbours in a level share most of their ancestors, so the last of each depth is remembered.
        /// </summary>
        private void LoadLevel(BinaryReader from, int level)
        {
            var ancestors = new (uint? Number, List<TState> Successors)[level + 1];
            var finder = new StepFinder<TState>(_model);
            for (uint number; (number = from.ReadUInt32()) != Origins.None;)
            {
                var state = StateOf(number, level);
                var fingerprint = _model.Fingerprint(state) & _mask;
                if (fingerprint != from.ReadUInt64())
                    throw new RefusalException("the world has other states than when the checkpoint was saved");
                _workers[0].Enqueue(state, fingerprint, number);
            }

            TState StateOf(uint number, int depth)
            {
                var (parent, step) = _origins.Of(number);
                if (ancestors[depth].Number != parent)
                    ancestors[depth] =
                        (parent, depth == 0 ? [.. _model.Initial] : finder.SuccessorsOf(StateOf(parent, depth - 1)));
                return ancestors[depth].Successors[step];
            }
        }
    }
}
