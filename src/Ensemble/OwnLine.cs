using Microsoft.Extensions.Logging;
using Reference.Ensemble.ClientProtocol;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble;

/// <summary>Makes a server obey its own line among the committed members: it moves the port for clients, and renews the
/// configuration files. If either fails, the server goes on without.</summary>
internal sealed class OwnLine(EnsembleSettings settings, ClientPort clients, INetwork network, ILogger log)
{
    private (string? Host, int Port)? _client = settings.LineOf(settings.MyId).Client;

    /// <summary>Ends when the last change is carried out.</summary>
    public Task Done { get; private set; } = Task.CompletedTask;

    /// <summary>Refuses a folder that was copied to run elsewhere. Its log would make it join the original.</summary>
    [Rule("ZAB-RECONF-10")]
    public static void RefuseCopy(EnsembleSettings settings, Durable disk)
    {
        if (disk is not { HasVote: true, History.Members: { IsJoint: false } stored }) return;
        var listed = settings.Servers.Values.Concat(settings.Observers.Values);
        var known = disk.History.Configurations.SelectMany(members => members.Addresses)
            .Select(ServerLine.Stored).OfType<ServerLine>();
        if (settings.Version >= stored.Version || known.Any(line => listed.Contains((line.Host, line.Port)))) return;
        throw new UserError($"{settings.DataDir} belongs to {string.Join(", ", ServerLine.AllOf(stored))}, and the "
            + "settings have none of these addresses. Use those lines. To run a copy at other addresses, give a line "
            + $"for each of these ids, and version={stored.Version.Value:x}");
    }

    public void Obey(MemberConfig members)
    {
        log.LogInformation("the voters are {Voters}, in version {Version:x}", members, members.Version.Value);
        if (ServerLine.AllOf(members).FirstOrDefault(line => line.Id == settings.MyId) is not { } own)
            log.LogWarning("this server is no member. It serves clients, but counts only once reconfig adds it");
        else if (members.Version != settings.Version) Done = ObeyAsync(Done, members, own);
        else if (!settings.Servers.Keys.SequenceEqual(members.Voters.Select(id => id.Value))
            || !settings.Observers.Keys.SequenceEqual(members.Observers.Select(id => id.Value)))
            log.LogWarning("the server.N lines name other members than the ensemble has: only reconfig changes them");
    }

    [Rule("COORD-CONFIG-4")]
    private async Task ObeyAsync(Task earlier, MemberConfig members, ServerLine own)
    {
        await Task.Yield();     // off the event loop, which must wait for neither a disk nor a name
        await earlier.ConfigureAwait(false);
        if (own.Client is var (host, port) && own.Client != _client && clients.PlainAddress is { } now)
            Try("the port for clients stays where it is until a restart",
                () => clients.MoveTo(network, new(host is null ? now.Address : Addresses.Resolve(host), port)));
        if (own.Client is not null && clients.PlainAddress is null)
            log.LogWarning("after a restart, {Line} will give this server a port without TLS", own);
        else if (own.Client is { } given) _client = (given.Host ?? _client?.Host, given.Port);
        Try("put the lines of /zookeeper/config into this server's settings, in case it loses its data",
            () => DynamicFile.Write(
                settings.File ?? throw new UserError("they come from no file"), members, own, _client));
    }

    private void Try(string otherwise, Action action)
    {
        try
        {
            action();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or UserError)
        {
            log.LogWarning("{Consequence}: {Reason}", otherwise, e.Message);
        }
    }
}
