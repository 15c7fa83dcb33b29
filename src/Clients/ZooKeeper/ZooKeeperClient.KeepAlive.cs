using Microsoft.Extensions.Logging;

namespace Reference.Clients.ZooKeeper;

/// <summary>This part of the client sends pings, and leaves a server that has become silent.</summary>
public sealed partial class ZooKeeperClient
{
    private const int MinGraceMs = 10;                   // time to handle messages that have already arrived

    private int _silences;                               // consecutive connections that timed out

    /// <summary>Whether servers accept the session, but requests don't get through: two connections in a row have
    /// timed out, and the current one doesn't work yet. A link that loses only large packets does this.</summary>
    internal bool IsStalling
    {
        get
        {
            lock (_gate) return _silences >= 2 && _link is not { IsIdle: true };
        }
    }

    /// <summary>A connection works if it has answered all requests, and is a session timeout old. By then, callers have
    /// repeated what the last one has failed. The caller must hold the client's lock.</summary>
    private void ForgetSilencesIfWorking(ServerLink link)
    {
        if (link.IsIdle && link.LastHeardMs - link.OpenedMs >= TimeoutMs) _silences = 0;
    }

    /// <summary>Sends a ping if the client has sent nothing for a third of the session timeout. Closes the connection
    /// if the server has sent nothing for two thirds of the session timeout.</summary>
    /// <remarks>The session must survive an overloaded thread pool, which is common while a process starts. So pings
    /// don't use the pool, and the client handles all received messages before it considers a server silent.</remarks>
    private async Task KeepAliveAsync(ServerLink link, CancellationToken detached)
    {
        long pingMs = Math.Max(1, TimeoutMs / 3), silenceMs = Math.Max(2, TimeoutMs * 2L / 3);
        var silenceCheck = Task.CompletedTask;
        while (!detached.IsCancellationRequested)
        {
            var now = _clock.NowMs;
            if (silenceCheck.IsCompleted && now - link.LastHeardMs >= silenceMs)
                silenceCheck = EndIfFailsAsync(GiveUpIfSilentAsync(link, silenceMs, pingMs, detached));
            lock (_gate)
            {
                if (now - link.LastSentMs >= pingMs)
                {
                    link.Ping();
                    link.Frames.Flush();
                }
            }

            var due = silenceCheck.IsCompleted
                ? Math.Min(link.LastSentMs + pingMs, link.LastHeardMs + silenceMs)
                : link.LastSentMs + pingMs;
            await PauseAsync(Math.Max(1, due - now), detached, isPunctual: true).ConfigureAwait(false);
        }
    }

    /// <summary>Lets the client handle all messages that have arrived, and then closes the connection if the server has
    /// been silent for too long.</summary>
    /// <remarks>If this check runs late, the client's own process was stalled, and may not have read the server's
    /// responses yet. The client then waits as long as the check was late, but at most one ping interval.</remarks>
    private async Task GiveUpIfSilentAsync(ServerLink link, long silenceMs, long pingMs, CancellationToken detached)
    {
        // Lets the work that is already queued run first. A pause alone could end before that work.
        await Task.Yield();
        var lateMs = _clock.NowMs - (link.LastHeardMs + silenceMs);
        await PauseAsync(Math.Max(MinGraceMs, Math.Min(lateMs, pingMs)), detached).ConfigureAwait(false);
        var silentMs = _clock.NowMs - link.LastHeardMs;
        if (silentMs < silenceMs || detached.IsCancellationRequested) return;
        _log.LogInformation("closes the connection to {Server}, which was silent for {Silence} ms",
            link.Server, silentMs);
        lock (_gate) _silences++;
        link.Abort();
    }
}
