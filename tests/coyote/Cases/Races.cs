using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.Specialized;
using System.Runtime.CompilerServices;
using System.Text;

namespace Cases;

public class Races
{
    private static int _total;

    [Theory, InlineData("property"), InlineData("static"), InlineData("element"), InlineData("matrix")]
    [InlineData("span"), InlineData("struct"), InlineData("volatile"), InlineData("async"), InlineData("list")]
    public void A_lost_update_is_found(string place) => Fails("Assert.Equal", async () =>
    {
        var counter = new Counter();
        _total = 0;
        await Task.WhenAll(Task.Run(() => counter.Add(place)), Task.Run(() => counter.Add(place)));
        Assert.Equal(2, counter.Sum);
    });

    [Fact]
    public void Unlocked_changes_of_a_collection_fail_by_name()
    {
        Race("List.Add", () => new List<int>(), list => list.Add(1));
        Race("Dictionary.set_Item", () => new Dictionary<int, int>(), map => map[1] = 1);
        Race("HashSet.Add", () => new HashSet<int>(), set => set.Add(1));
        Race("Queue.Enqueue", () => new Queue<int>(), queue => queue.Enqueue(1));
        Race("Stack.TryPop", () => new Stack<int>(), stack => stack.TryPop(out _));
        Race("StringBuilder.Append", () => new StringBuilder(), text => text.Append('a'));
        Race("Builder.Add", ImmutableList.CreateBuilder<int>, builder => builder.Add(1));
        Race("NameValueCollection.Add", () => new NameValueCollection(), pairs => pairs.Add("a", "b"));
        Race("ICollection.Add", () => (ICollection<int>)new List<int>(), list => list.Add(1));
        Race("ICollection.Add", () => new SortedSet<int>(), AddTo);
        Race("TryAdd", () => (IDictionary<int, int>)new Dictionary<int, int>(), map => map.TryAdd(1, 1));
        Race("List.Add", () => new Action<int>(new List<int>().Add), add => add(1));

        static void AddTo<T>(T collection) where T : ICollection<int> => collection.Add(1);
    }

    [Fact]
    public void An_unlocked_read_beside_a_locked_change_fails()
    {
        ReadRace(map => map.ContainsKey(1));
        ReadRace(map => map.Values.Where(value => value > 0).ToList());

        static void ReadRace(Func<Dictionary<int, int>, object> read) => Fails("Race on a Dictionary", () =>
        {
            Dictionary<int, int> map = [];
            return Task.WhenAll(Task.Run(() => read(map)), Task.Run(() =>
            {
                lock (map) map.Add(1, 1);
            }));
        });
    }

    [Fact]
    public Task Locked_read_only_concurrent_and_disjoint_accesses_pass() => Passes(async () =>
    {
        var (gate, semaphore, counter, next) = (new Lock(), new SemaphoreSlim(1), new Counter(), -1);
        List<int> locked = [], guarded = [], shared = [1, 2], slots = [0, 0];
        ICollection<KeyValuePair<Key, int>> concurrent = new ConcurrentDictionary<Key, int>();
        await Twice(() =>
        {
            var me = Interlocked.Increment(ref next);
            lock (gate) locked.Add(shared.Sum());
            semaphore.Wait();
            guarded.Add(shared[me]);
            semaphore.Release();
            slots[me] = 1;
            concurrent.Add(new(new() { Id = me }, me));
            counter.AddSynchronized();
        });
        Assert.Equal([6, 3, 2, 2, 2], [locked.Sum(), guarded.Sum(), slots.Sum(), concurrent.Count, counter.Property]);
    });

    [Fact]
    public void A_long_loop_and_a_spin_on_a_flag_end() => CoyoteTest.Run(async () =>
    {
        var (counter, numbers) = (new Counter(), new int[200_000]);
        var spinning = Task.Run(() =>
        {
            while (counter.Volatile == 0) { }
        });
        for (var index = 0; index < numbers.Length; index++) numbers[index]++;
        counter.Volatile = 1;
        await spinning;
    }, runs: 4);

    [Fact]
    public Task A_static_constructor_is_not_interrupted() => Passes(() => Twice(() => Assert.Equal(50, Table.Size)));

    [Fact]
    public void The_search_for_races_can_be_switched_off() => CoyoteTest.Run(async () =>
    {
        var (list, count) = (new List<int>(), 0);
        await Twice(() => list.Add(count++));
        Assert.Equal(2, count);
    }, runs: 30, coyote =>
        coyote.WithMemoryAccessRaceCheckingEnabled(false).WithCollectionAccessRaceCheckingEnabled(false));

    private static void Race<T>(string call, Func<T> make, Action<T> change) => Fails(call, () =>
    {
        var collection = make();
        return Twice(() => change(collection));
    });

    private sealed class Counter
    {
        public volatile int Volatile;
        private readonly int[] _array = [0];
        private readonly int[,] _matrix = new int[1, 1];
        private readonly List<int> _list = [0];
        private (int Value, int Other) _pair;

        public int Property { get; private set; }

        public int Sum => Property + _total + _array[0] + _matrix[0, 0] + _pair.Value + Volatile + _list[0];

        public async Task Add(string place)
        {
            if (place == "property") Property += 1;
            if (place == "static") _total++;
            if (place == "element") _array[0]++;
            if (place == "matrix") _matrix[0, 0] = _matrix[0, 0] + 1;
            if (place == "span") _array.AsSpan()[0]++;
            if (place == "struct") _pair.Value++;
            if (place == "volatile") Volatile++;
            if (place == "list") _list[0]++;
            await Task.Yield();
            if (place == "async") _total++;
        }

        [MethodImpl(MethodImplOptions.Synchronized)]
        public int AddSynchronized() => ++Property;
    }

    /// <summary>A concurrent dictionary compares these while it holds a real lock.</summary>
    private sealed class Key
    {
        public int Id { get; set; }

        public override bool Equals(object? other) => other is Key key && key.Id == Id;

        public override int GetHashCode() => 0;
    }

    private static class Table
    {
        public static int Size;

        static Table()
        {
            while (Size < 50) Interlocked.Increment(ref Size);
        }
    }
}
