using System.Collections.Concurrent;
using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

public sealed partial class ZabModel
{
    /// <summary>Makes one state of those that differ only in the servers' ids. Outside elections, ids should decide
    /// nothing, but in wrong code they may. So each step is also tried under all other ids.</summary>
    private sealed class Symmetry(ZabModel model)
    {
        private readonly ServerRenaming[] _renamings = ServerRenaming.AllOf(model._setup);
        private readonly ConcurrentDictionary<int, int[]> _servers = [];
        private readonly ulong[]?[][] _hashes = [.. Enumerable.Repeat<ulong[]?[]>([], model._budgetSlot)];
        private readonly ConcurrentDictionary<ulong, bool> _confirmed = [];

        /// <summary>Whether a step has depended on ids, so that the search may have missed states.</summary>
        public bool IsRefuted { get; set; }

        /// <summary>Returns the least hash that the state has under any ids.</summary>
        public ulong Fingerprint(in State state)
        {
            Span<ulong> sums = stackalloc ulong[_renamings.Length];
            for (var part = 0; part < model._budgetSlot; part++)
            {
                var hashes = KnownHashes(part, state.Parts[part]);
                for (var r = 0; r < sums.Length; r++) sums[r] += hashes[r];
            }
            var (least, budgets) = (ulong.MaxValue, ZabBudgets.Of(state.Parts[model._budgetSlot]));
            for (var r = 0; r < sums.Length; r++)
            {
                var renamed = budgets with { Leader = _renamings[r].Of(budgets.Leader) };
                least = Math.Min(least, sums[r] + Mix(model._budgetSlot, (ulong)renamed.Packed));
            }
            return least;
        }

        /// <summary>Tries a step of the server with the given number under all other ids.</summary>
        public void Confirm(int server, Stimulus stimulus, CachedStep taken)
        {
            var (before, after) = (Renamed(server), Renamed(taken.Next));
            if (!_confirmed.TryAdd(stimulus.KeyAt(server), true)) return;
            for (var r = 1; r < _renamings.Length; r++)
            {
                var renaming = _renamings[r];
                var renamed = stimulus with { Peer = renaming.Of(stimulus.Peer) };
                _confirmed[renamed.KeyAt(before[r])] = true;
                if (!Agrees(before[r], renamed, after[r], HashOfEffects(taken.Step, renaming))) IsRefuted = true;
            }
        }

        private bool Agrees(int before, Stimulus stimulus, int after, ulong effects)
        {
            try
            {
                var step = model.Run(before, stimulus);
                return model._servers.Of(new(step.Next, model._servers[before].Place)) == after
                    && HashOfEffects(step, _renamings[0]) == effects;
            }
            catch (Exception e) when (Thrown.IsCoreFailure(e))
            {
                return false;
            }
        }

        /// <summary>Keeps the order on each link and within the server, but not that between them.</summary>
        private static ulong HashOfEffects(LocalStep local, ServerRenaming renaming)
        {
            if (local.Core is not (_, _, var step)) return 0;
            var f = new Fingerprint(step.Ignored is null ? 0ul : 1);
            foreach (var (peer, message) in local.Links.OrderBy(link => renaming.Of(link.Peer)))
            {
                f.Add(renaming.Of(peer));
                f.Add(message);
            }
            foreach (var effect in step.Effects)
                if (effect is not (Send or SendSnapshot or Disconnect))
                    f.Add(effect is Activate e ? e with { Leader = renaming.Of(e.Leader) } : effect);
            return f.Value;
        }

        private int[] Renamed(int number) => _servers.GetOrAdd(number, _ =>
        {
            var (server, place) = model._servers[number];
            return [.. _renamings.Select(renaming => model._servers.Of(new(renaming.Of(server), renaming.Of(place))))];
        });

        /// <summary>Threads that race here lose an entry at worst, and compute it again.</summary>
        private ulong[] KnownHashes(int part, int number)
        {
            var known = _hashes[part];
            if (number >= known.Length) _hashes[part] = known = [.. known, .. new ulong[number + 1][]];
            return known[number] ??= Hashes(part, number);
        }

        /// <summary>Returns what a part adds to its state's hash under each renaming.</summary>
        private ulong[] Hashes(int part, int number) => [.. _renamings.Select((renaming, r) =>
            r == 0 ? model.HashOf(part, number)
            : part < model._firstLink ? model.HashOf(renaming.Of(part), Renamed(number)[r])
            : part < model._historySlot ? HashOfLink(part - model._firstLink, model._links[number], renaming)
            : Mix(part, Kernel.Fingerprint.Of(renaming.Of(model._histories[number]), model._seed)))];

        private ulong HashOfLink(int index, Link link, ServerRenaming renaming)
        {
            var high = 1;
            while (Links.IndexOf(0, high + 1) <= index) high++;
            var (a, b) = (renaming.Of(index - Links.IndexOf(0, high)), renaming.Of(high));
            return model.HashOf(model._firstLink + Links.IndexOf(a, b),
                model._links.Of(a < b ? link : new(link.To1, link.To0, link.Open1, link.Open0)));
        }
    }
}
