using System.Collections.Concurrent;
using System.Diagnostics;
using Confluent.Kafka;
using Reference.Integration.Testing;

namespace Reference.Integration.Transactions;

/// <summary>Feeds numbers to a processor, keeps its instances running, and reads their committed output.</summary>
internal sealed class Pipeline : IAsyncDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly ConcurrentQueue<string> _read = [], _diagnostics = [];
    private readonly IProducer<string, string> _feeder;
    private readonly Process?[] _instances;
    private readonly Task _running;
    private int _fed, _starts;

    /// <param name="bootstrap">The brokers.</param>
    /// <param name="name">The name of the group, and the start of the names of both topics.</param>
    /// <param name="instances">How many processes share the work.</param>
    /// <param name="command">The program and its arguments, to which the brokers, the name and the number of the
    /// instance are added.</param>
    public Pipeline(string bootstrap, string name, int instances, params string[] command)
    {
        (Name, _instances) = (name, new Process?[instances]);
        _feeder = new ProducerBuilder<string, string>(new ProducerConfig
        {
            BootstrapServers = bootstrap,
            EnableIdempotence = true,
            ReconnectBackoffMaxMs = 500,
        }).SetLogHandler((_, _) => { }).Build();
        _running = Task.WhenAll(Enumerable.Range(0, instances)
            .Select(at => SuperviseAsync(at, command[0], [.. command[1..], bootstrap, name, $"{at}"]))
            .Append(Users.OnOwnThread(() => Read(bootstrap))));
    }

    public string Name { get; }

    public int Outputs => _read.Count;

    public bool HasAllOutputs => _read.Distinct().Count() >= _fed;

    public Task FeedAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(_ =>
        _feeder.ProduceAsync($"{Name}-in", new() { Key = $"{_fed}", Value = $"{_fed++}" })));

    public void Kill(int round) => Volatile.Read(ref _instances[round % _instances.Length])?.Kill();

    public void AssertEveryInputCountsOnce() => Assert.Equal(
        Enumerable.Range(0, _fed).Select(number => $"{number}!").Order(StringComparer.Ordinal),
        _read.Order(StringComparer.Ordinal));

    public override string ToString() =>
        $"{Name}: {_fed} in, {Outputs} out, {_starts} starts, "
        + $"{_diagnostics.Count(line => line == ProducerWatchdog.Verdict)} stuck in the client\n"
        + string.Join('\n', _diagnostics.TakeLast(15));

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running;
        _feeder.Dispose();
        _ended.Dispose();
    }

    private async Task SuperviseAsync(int at, string program, string[] arguments)
    {
        while (!_ended.IsCancellationRequested)
        {
            var process = Process.Start(new ProcessStartInfo(program, arguments)
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            Interlocked.Increment(ref _starts);
            Volatile.Write(ref _instances[at], process);
            await using (_ended.Token.Register(() => process.Kill()))
                await Task.WhenAll(
                    CollectAsync(process.StandardOutput), CollectAsync(process.StandardError),
                        process.WaitForExitAsync());
        }
    }

    private async Task CollectAsync(StreamReader output)
    {
        while (await output.ReadLineAsync() is { } line) _diagnostics.Enqueue(line);
    }

    private bool Read(string bootstrap)
    {
        using var consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = $"{Name}-judge",
            IsolationLevel = IsolationLevel.ReadCommitted,
            EnableAutoCommit = false,
            ReconnectBackoffMaxMs = 500,
        }).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(Enumerable.Range(0, ExactlyOnce.Partitions)
            .Select(partition => new TopicPartitionOffset($"{Name}-out", partition, Offset.Beginning)));
        while (!_ended.IsCancellationRequested)
            if (consumer.Consume(TimeSpan.FromMilliseconds(100)) is { } record) _read.Enqueue(record.Message.Value);
        return true;
    }
}
