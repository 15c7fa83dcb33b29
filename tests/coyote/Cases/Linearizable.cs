using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace Cases;

public class Linearizable
{
    [Fact]
    public void Check_then_act_in_a_cache_shrinks_to_two_calls() => Assert.Matches(
        @"results:\n  task . +\|-+\| +cache.GetOrAdd\(1\) +returns Object#1\n.*GetOrAdd\(1\) +returns Object#2\n\n",
        Failure(() => new Cache(), new()
        {
            (cache, key) => cache.GetOrAdd(key),
            (cache, key) => cache.Remove(key),
        }));

    [Fact]
    public void A_lost_update_without_a_result_shows_in_a_later_call() => Assert.Matches(
        @"results:\n(  task .*deposit\(\) +returns\n){2}  the test .*Balance +returns 1\n\n",
        Failure(() => new Bank.Account(), new() { { it => it.DepositInTwoSteps(), "deposit" }, it => it.Balance }));

    [Fact]
    public void The_smallest_scenarios_let_a_conditional_Remove_race_a_Put_of_another_value() => Assert.Matches(
        @"results:\n  the test .*Put\(1, .\).*\n(  task .*\n){2}  the test .*Get\(1\)",
        Failure(() => new CellMap(), new()
        {
            (map, key, value) => map.Put(key, value),
            (map, key, value) => map.Remove(key, value),
            (map, key) => map.Get(key),
            map => map.Count,
        }, runs: 50));

    [Fact]
    public void An_async_operation_lasts_until_its_task_completes() => Assert.Equal(2, Regex.Count(
        Failure(() => new int[1], new() { async count => count[0] += await Task.Run(() => 1) }), "returns 1\n"));

    [Fact]
    public void A_call_that_returns_before_it_takes_effect_fails() =>
        Assert.Contains("Not linearizable", Failure(() => new int[2], new()
        {
            flags => { if (Interlocked.Exchange(ref flags[0], 1) == 0) flags[1] = 1; },
            flags => flags[1],
        }));

    [Fact]
    public void Instances_sequences_tuples_and_exceptions_of_a_correct_object_pass() =>
        CoyoteTest.CheckLinearizable(() => new ConcurrentDictionary<int, object>(), new()
        {
            (map, key) => map.GetOrAdd(key, _ => new()),
            (map, key, value) => map.TryAdd(key, value),
            (map, key) => (map.TryRemove(key, out var old), old),
            (map, key) => new ValueTask<object>(Task.Run(() => map[key])),
            map => map.ToArray(),
            map => map.Clear(),
        }, scenarios: 21, runs: 8);

    [Fact]
    public void Records_structs_and_Memory_are_compared_by_their_contents()
    {
        CoyoteTest.CheckLinearizable(() => new int[1], new()
        {
            count => new Ticket(Guid.NewGuid(), [Interlocked.Increment(ref count[0])]),
            count => new { Pair = KeyValuePair.Create(new object(), count.ToArray().AsMemory()) },
        }, scenarios: 3, runs: 8);
        Assert.Contains("[1])", Failure(() => new int[1], new() { it => new Ticket(Guid.NewGuid(), [++it[0]]) }));
    }

    [Fact]
    public void A_later_call_may_change_a_record_that_an_earlier_one_has_returned() => CoyoteTest.CheckLinearizable(
        () => new Entry(), new() { (entry, value) => (entry.Value = value, entry) }, scenarios: 8, runs: 8);

    [Fact]
    public void A_report_keeps_the_strings_in_an_operation() => Assert.Contains(
        """list.Add($"key{1:D2}" + "key" + 1)""",
        Failure(() => new Log(), new() { (list, key) => list.Add($"key{key:D2}" + "key" + key) }));

    [Fact]
    public void An_operation_that_nobody_would_await_is_refused()
    {
        Assert.Throws<ArgumentException>(() => new Operations<Task> { task => task.ConfigureAwait(false) });
        Assert.Throws<ArgumentException>(() => new Operations<Channel<int>> { it => it.Reader.ReadAllAsync() });
    }

    [Fact]
    public void A_check_in_which_every_call_throws_fails() =>
        Assert.Contains("throws IndexOutOfRangeException", Failure(() => "", new() { text => text[0] }, runs: 1));

    [Fact]
    public void An_operation_that_waits_for_another_fails_with_one_call_at_a_time() => Assert.Matches(
        @"with one call at a time[\s\S]*Deadlock", Failure(() => new SemaphoreSlim(1), new() { it => it.Wait() }, 2));

    [Fact]
    public void A_factory_that_reuses_its_object_is_not_mistaken_for_a_race()
    {
        var shared = new int[1];
        Assert.Contains("Let the factory", Failure(() => shared, new() { it => Interlocked.Increment(ref it[0]) }, 2));
    }

    [Fact]
    public void An_empty_list_of_operations_or_a_null_object_is_refused()
    {
        Assert.Throws<ArgumentException>(() => CoyoteTest.CheckLinearizable(() => "", new()));
        Assert.Contains("create returns null", Failure<string>(() => null!, new() { text => text.Length }));
    }

    private static string Failure<T>(Func<T> create, Operations<T> operations, int runs = 20) where T : class =>
        Assert.Throws<InvalidOperationException>(() => CoyoteTest.CheckLinearizable(create, operations, runs: runs))
            .Message;

    private sealed record Ticket(Guid Id, int[] Numbers);

    private sealed record Entry
    {
        public int Value { get; set; }
    }

    private sealed class Log
    {
        private string _text = "";

        public string Add(string line) => _text += line;
    }

    private sealed class CellMap
    {
        private readonly ConcurrentDictionary<int, int[]> _cells = [];

        public int Count => _cells.Count;

        public int? Get(int key) => _cells.TryGetValue(key, out var cell) ? cell[0] : null;

        public void Put(int key, int value) => _cells.GetOrAdd(key, [value])[0] = value;

        public bool Remove(int key, int value) =>
            _cells.TryGetValue(key, out var cell) && cell[0] == value && _cells.TryRemove(new(key, cell));
    }

    private sealed class Cache
    {
        private readonly ConcurrentDictionary<int, object> _items = [];

        public object GetOrAdd(int key)
        {
            if (_items.TryGetValue(key, out var item)) return item;
            return _items[key] = new object();
        }

        public bool Remove(int key) => _items.TryRemove(key, out _);
    }
}
