namespace Reference.Replication.Groups;

/// <summary>What the members of a group want, in the form that assignors need.</summary>
internal sealed class Subscriptions
{
    public Subscriptions(ConsumerGroup g, ClusterFacts facts)
    {
        // Members mostly want the same, and each subscription is looked at only once.
        var alike = new SortedDictionary<ConsumerMember, List<int>>(Comparer<ConsumerMember>.Create(Compare));
        foreach (var (id, member) in g.Members.OrderBy(m => m.Value.Instance is null)
            .ThenBy(m => m.Value.Instance, StringComparer.Ordinal))
        {
            if (!alike.TryGetValue(member, out var team)) alike[member] = team = [];
            team.Add(Members.Count);
            Members.Add((id, g.TargetOf(id)));
        }
        var teamsOf = new SortedDictionary<string, List<int>>(StringComparer.Ordinal);
        foreach (var (member, team) in alike)
        {
            foreach (var topic in g.TopicsOf(member).Where(facts.Topics.ContainsKey).Distinct())
                (teamsOf.GetValueOrDefault(topic) ?? (teamsOf[topic] = [])).Add(Teams.Count);
            Teams.Add(team);
        }
        Topics.AddRange(teamsOf.Select(topic => (facts.Topics[topic.Key], topic.Value)));
    }

    /// <summary>The static members in the order of their instances, which a restart doesn't change, and then the
    /// others.</summary>
    public List<(string Id, ImmutableSortedSet<TopicIdPartition> Target)> Members { get; } = [];

    /// <summary>The members with the same subscription, by their places in <see cref="Members"/>.</summary>
    public List<List<int>> Teams { get; } = [];

    /// <summary>Each topic that exists and is wanted, with the places of its <see cref="Teams"/>.</summary>
    public List<(TopicShape Shape, List<int> Teams)> Topics { get; } = [];

    public long TopicsHash => (long)Topics.Aggregate(0ul, (hash, topic) => Fingerprint.Of(topic.Shape, hash));

    private static int Compare(ConsumerMember one, ConsumerMember other) =>
        string.CompareOrdinal(one.Regex, other.Regex) is not 0 and var order ? order
            : one.Topics.AsSpan().SequenceCompareTo(other.Topics.AsSpan(), StringComparer.Ordinal);
}

/// <summary>The ways in which a coordinator divides partitions. Each returns the share of each member.</summary>
internal static class ServerAssignors
{
    public const string Uniform = "uniform", Range = "range";

    /// <summary>Cuts each topic into ranges, so topics with as many partitions are divided alike.</summary>
    [Rule("GROUP-ASSIGN-6")]
    public static List<TopicIdPartition>[] ByRange(Subscriptions wanted)
    {
        List<TopicIdPartition>[] shares = [.. wanted.Members.Select(_ => new List<TopicIdPartition>())];
        foreach (var (topic, teams) in wanted.Topics)
        {
            var readers = teams is [var only]
                ? wanted.Teams[only]
                : [.. teams.SelectMany(t => wanted.Teams[t]).Order()];
            var (each, extra) = Math.DivRem(topic.Partitions, readers.Count);
            for (int at = 0, next = 0; next < topic.Partitions; at++)
                for (var end = next + each + (at < extra ? 1 : 0); next < end; next++)
                    shares[readers[at]].Add(new(topic.Id, next));
        }
        return shares;
    }

    /// <summary>Leaves each partition where it is, gives the others to the members with the fewest, and then moves
    /// partitions as long as a member could give one to another that has at least two fewer.</summary>
    [Rule("GROUP-ASSIGN-7")]
    public static List<TopicIdPartition>[] Uniformly(Subscriptions wanted)
    {
        var scales = new Scales(wanted);
        var topics = new SortedDictionary<TopicIdPartition, (int Audience, bool[] IsGiven)>();
        foreach (var (topic, teams) in wanted.Topics)
            topics[new(topic.Id, 0)] = (scales.AudienceOf(teams), new bool[topic.Partitions]);
        for (var member = 0; member < wanted.Members.Count; member++)
            foreach (var partition in wanted.Members[member].Target)
            {
                if (!topics.TryGetValue(partition with { Partition = 0 }, out var topic)
                    || (uint)partition.Partition >= topic.IsGiven.Length || topic.IsGiven[partition.Partition]
                    || !scales.IsIn(topic.Audience, member)) continue;
                topic.IsGiven[partition.Partition] = true;
                scales.Keep(member, topic.Audience, partition);
            }
        scales.Weigh();

        // The topics with few readers go first, since the others can make up for them.
        foreach (var (first, (audience, isGiven)) in topics.OrderBy(topic => scales.SizeOf(topic.Value.Audience)))
            for (var index = 0; index < isGiven.Length; index++)
                if (!isGiven[index])
                    scales.Give(scales.LightestOf(audience), audience, first with { Partition = index });
        scales.Balance();
        return scales.Shares();
    }

    /// <summary>Keeps the members of each team in the order of their loads. An <i>audience</i> is the set of teams that
    /// want a topic. Partitions with the same audience are interchangeable.</summary>
    private sealed class Scales
    {
        private readonly Subscriptions _wanted;
        private readonly int[] _loads, _teamOf;
        private readonly SortedSet<(int Load, int Member)>[] _teams;
        private readonly SortedDictionary<int, List<TopicIdPartition>>[] _held;
        private readonly List<int[]> _audiences = [];
        private readonly SortedDictionary<int[], int> _numbers =
            new(Comparer<int[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other)));

        public Scales(Subscriptions wanted)
        {
            (_wanted, _loads, _teamOf) = (wanted, new int[wanted.Members.Count], new int[wanted.Members.Count]);
            _teams = [.. wanted.Teams.Select(_ => new SortedSet<(int, int)>())];
            _held = [.. wanted.Members.Select(_ => new SortedDictionary<int, List<TopicIdPartition>>())];
            for (var team = 0; team < _teams.Length; team++)
                foreach (var member in wanted.Teams[team]) _teamOf[member] = team;
        }

        public int AudienceOf(List<int> teams)
        {
            int[] audience = [.. teams];
            if (_numbers.TryAdd(audience, _audiences.Count)) _audiences.Add(audience);
            return _numbers[audience];
        }

        public bool IsIn(int audience, int member) => Array.BinarySearch(_audiences[audience], _teamOf[member]) >= 0;

        public int SizeOf(int audience) => _audiences[audience].Sum(team => _wanted.Teams[team].Count);

        public int LightestOf(int audience) => _audiences[audience].Min(team => _teams[team].Min).Member;

        public void Keep(int member, int audience, TopicIdPartition partition)
        {
            (_held[member].GetValueOrDefault(audience) ?? (_held[member][audience] = [])).Add(partition);
            _loads[member]++;
        }

        /// <summary>Sorts the members, once all have kept what they can.</summary>
        public void Weigh()
        {
            for (var member = 0; member < _loads.Length; member++)
                _teams[_teamOf[member]].Add((_loads[member], member));
        }

        public void Give(int member, int audience, TopicIdPartition partition)
        {
            _teams[_teamOf[member]].Remove((_loads[member], member));
            Keep(member, audience, partition);
            _teams[_teamOf[member]].Add((_loads[member], member));
        }

        /// <summary>The member with the most partitions always gives first, so none moves twice among equal
        /// subscriptions.</summary>
        public void Balance()
        {
            for (var hasMoved = true; hasMoved;)
            {
                hasMoved = false;
                var givers = new SortedSet<(int Load, int Member)>(_teams.SelectMany(team => team));
                while (givers.Count > 0)
                {
                    var giver = givers.Max;
                    givers.Remove(giver);
                    if (!TryShed(giver.Member)) continue;
                    hasMoved = true;
                    givers.Add((_loads[giver.Member], giver.Member));
                }
            }
        }

        public List<TopicIdPartition>[] Shares() => [.. _held.Select(held => held.Values.SelectMany(p => p).ToList())];

        private bool TryShed(int giver)
        {
            var (audience, taker) = (-1, giver);
            foreach (var (own, partitions) in _held[giver])
                if (partitions.Count > 0 && LightestOf(own) is var lightest && _loads[lightest] < _loads[taker])
                    (audience, taker) = (own, lightest);
            if (_loads[taker] + 1 >= _loads[giver]) return false;

            // The last is the one that it got last, so one that it has kept moves only if it must.
            var held = _held[giver][audience];
            Give(taker, audience, held[^1]);
            held.RemoveAt(held.Count - 1);
            _teams[_teamOf[giver]].Remove((_loads[giver]--, giver));
            _teams[_teamOf[giver]].Add((_loads[giver], giver));
            return true;
        }
    }
}
