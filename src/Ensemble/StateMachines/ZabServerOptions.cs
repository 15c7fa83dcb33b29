using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Settings;

namespace Reference.Ensemble.StateMachines;

/// <summary>The settings of a <see cref="ZabServer"/>.</summary>
public sealed class ZabServerOptions
{
    private const int TicksOfSilence = 5, TicksToJoin = 60;

    /// <summary>This server's position in <see cref="Servers"/>, counted from 1.</summary>
    public required int Id { get; init; }

    /// <summary>The <c>host:port</c> of every server, in the same order on all of them. Their number can't change
    /// later. The links have no authentication or encryption, so use a private network.</summary>
    public required IReadOnlyList<string> Servers { get; init; }

    /// <summary>This server's own folder for its log and snapshots. It is created if it doesn't exist.</summary>
    public required string Folder { get; init; }

    /// <summary>The server writes a snapshot after about this many commands and reads, or after 32 MiB of
    /// log. For a state above 64 MiB, that is half the state's size, up to 128 MiB.</summary>
    public int SnapshotEvery { get; init; } = 100_000;

    /// <summary>How long a command or a read waits for a leader and for its result, in all.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a leader or a follower may be silent before the other gives it up. A follower has twelve times
    /// as long to copy the leader's state. Use the same value on all servers.</summary>
    public TimeSpan FailureTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether the port opens on all addresses of this machine, and not only on the one in
    /// <see cref="Servers"/>, as may be needed in a container.</summary>
    public bool ListenOnAllAddresses { get; init; }

    /// <summary>Where the server reports elections, snapshots and why it has no leader, or null for nowhere.</summary>
    public ILoggerFactory? Loggers { get; init; }

    /// <exception cref="ArgumentException">An option is wrong.</exception>
    internal EnsembleSettings ToSettings()
    {
        Require(Servers is { Count: > 0 }, "Servers is empty: list the host:port of every server");
        var addresses = Servers.Select(AddressOf).ToList();
        Require(addresses.Distinct().Count() == addresses.Count,
            $"Servers has an address twice ({string.Join(", ", Servers)}): give each server its own");
        Require(Id >= 1 && Id <= Servers.Count,
            $"Id is {Id}, but must be this server's position in Servers, from 1 to {Servers.Count}");
        Require(!string.IsNullOrWhiteSpace(Folder), "Folder is empty: name a folder for this server's data");
        Require(SnapshotEvery >= 2, $"SnapshotEvery is {SnapshotEvery}, but must be at least 2");
        Require(RequestTimeout.TotalMilliseconds >= 1, $"RequestTimeout is {RequestTimeout}, but must be 1 ms or more");
        Require(FailureTimeout is { TotalMilliseconds: >= 50, TotalHours: <= 1 },
            $"FailureTimeout is {FailureTimeout}, but must be from 50 ms to an hour");
        return new()
        {
            HostsMachine = true,
            MyId = Id,
            DataDir = Folder,
            Servers = addresses.Index().ToImmutableSortedDictionary(server => server.Index + 1, server => server.Item),
            ClientAddress = new(IPAddress.None, 0),      // never opened
            TickTime = (int)FailureTimeout.TotalMilliseconds / TicksOfSilence,
            SyncLimit = TicksOfSilence,
            InitLimit = TicksToJoin,
            SnapCount = SnapshotEvery,
            QuorumListenOnAllIPs = ListenOnAllAddresses,
        };
    }

    private static (string Host, int Port) AddressOf(string? server) =>
        ServerLines.AddressIn(server ?? "") ?? throw new ArgumentException(
            $"Servers has '{server}', but needs host:port, with a port from 1 to 65535 and IPv6 in brackets");

    private static void Require(bool holds, string otherwise)
    {
        if (!holds) throw new ArgumentException(otherwise);
    }
}
