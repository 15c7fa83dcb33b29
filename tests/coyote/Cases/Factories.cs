using System.Collections.Concurrent;

namespace Cases;

public class Factories
{
    [Fact]
    public Task A_lazy_value_in_a_dictionary_is_made_once() => Passes(async () =>
    {
        var (cache, made) = (new ConcurrentDictionary<int, Lazy<int>>(), 0);
        await Twice(() => Assert.Equal(1, cache.GetOrAdd(1, _ => new(() => Interlocked.Increment(ref made))).Value));
        Assert.Equal(1, made);
    });

    [Fact]
    public Task An_initializer_with_a_lock_runs_once() => Passes(async () =>
    {
        var (value, gate, made) = ((string?)null, (object?)null, 0);
        await Twice(() => LazyInitializer.EnsureInitialized(ref value, ref gate, () => $"{++made}"));
        Assert.Equal(1, made);
    });

    [Fact]
    public Task A_factory_that_throws_fails_every_caller() => Passes(() =>
    {
        var made = 0;
        var lazy = new Lazy<int>(() => throw new FormatException($"{Interlocked.Increment(ref made)}"));
        return Twice(() => Assert.Equal("1", Assert.Throws<FormatException>(() => lazy.Value).Message));
    });

    [Theory, InlineData("dictionary"), InlineData("argument"), InlineData("update"), InlineData("publication")]
    [InlineData("initializer")]
    public void A_factory_without_a_lock_can_run_twice(string kind) => Fails("Assert.Equal", async () =>
    {
        var (cache, value, made) = (new ConcurrentDictionary<int, int>(), (string?)null, 0);
        var lazy = new Lazy<int>(() => ++made, LazyThreadSafetyMode.PublicationOnly);
        await Twice(() => _ = kind switch
        {
            "dictionary" => cache.GetOrAdd(1, _ => ++made),
            "argument" => cache.GetOrAdd(1, (_, step) => made += step, 1),
            "update" => cache.AddOrUpdate(1, _ => ++made, (_, old) => old),
            "publication" => lazy.Value,
            _ => LazyInitializer.EnsureInitialized(ref value, () => $"{++made}").Length,
        });
        Assert.Equal(1, made);
    });

    [Fact]
    public void A_lazy_value_that_is_not_thread_safe_fails_by_name() => Fails("Lazy.Value", () =>
    {
        var lazy = new Lazy<int>(() => 1, isThreadSafe: false);
        return Twice(() => _ = lazy.Value);
    });

    [Fact]
    public void A_race_inside_a_factory_is_found() => Fails("Assert.Equal", async () =>
    {
        var count = 0;
        await Twice(() => _ = new Lazy<int>(() => count++).Value);
        Assert.Equal(2, count);
    });

    [Fact]
    public void A_factory_can_be_part_of_a_deadlock() => Fails("Deadlock detected", () =>
    {
        var gate = new Lock();
        var lazy = new Lazy<int>(() => Locked(() => 1));
        return Task.WhenAll(Task.Run(() => lazy.Value), Task.Run(() => Locked(() => lazy.Value)));

        int Locked(Func<int> get)
        {
            lock (gate) return get();
        }
    });
}
