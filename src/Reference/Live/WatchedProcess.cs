using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>A server process on this machine that the web page can monitor.</summary>
public interface ILocalServer
{
    int Id { get; }

    int AdminPort { get; }

    int Pid { get; }

    /// <summary>Whether the server's child process is still running.</summary>
    bool IsRunning { get; }

    /// <summary>The paths of the server's trace files, with the newest file last.</summary>
    IEnumerable<string> Traces { get; }

    void Kill();
}

/// <summary>The last known state of a server process.</summary>
/// <param name="Id">The id of the ensemble server or broker.</param>
/// <param name="View">The process's name and status, as the web page shows them.</param>
/// <param name="Absence"><c>Silent</c> if the process hangs, <c>Down</c> if it has stopped, or null if it
/// responds.</param>
/// <param name="State">The last successful response of the process to <c>GET /state</c>, or null.</param>
/// <param name="Trace">The part of the trace that the process has written so far, or null.</param>
internal sealed record ProcessReading(int Id, ProcessView View, CopyRole? Absence, JsonNode? State, TracePrefix? Trace);

/// <summary>Reads the state of a server process from its admin port, sending only one request at a time.</summary>
internal sealed class WatchedProcess(string kind, ILocalServer server)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(100), SilentAfter = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _sinceRequest = new();
    private Task<JsonNode?>? _request;
    private JsonNode? _state;
    private CopyRole? _absence;
    private bool _hadEnded, _wasRestartedByHand;

    public string Name => $"{kind} {server.Id}";

    public ILocalServer Server => server;

    /// <summary>Asks the process for its state. If the response is late, this method returns the previous state, so a
    /// paused process can't freeze the web page.</summary>
    public async Task<ProcessReading> ReadAsync()
    {
        var wait = _sinceRequest.IsRunning ? MaxWait : SilentAfter;
        if (_request is { IsCompleted: true }) Accept(await _request);
        if (_request is null)
        {
            _sinceRequest.Restart();
            _hadEnded = !server.IsRunning;
            _request = RequestAsync();
            await Task.WhenAny(_request, Task.Delay(wait));
        }
        if (_request.IsCompleted) Accept(await _request);
        else if (_sinceRequest.Elapsed > SilentAfter) _absence = CopyRole.Silent;

        var status = _absence switch { null => "is running", CopyRole.Silent => "doesn't respond", _ => "is down" };
        return new(server.Id, new(Name, status, _absence is null, server.IsRunning ? server.Pid : 0), _absence, _state,
            _wasRestartedByHand ? null : TracePrefix.Of(server.Traces.LastOrDefault()));
    }

    private void Accept(JsonNode? state)
    {
        // The admin port of a hanging server reports an error after some seconds.
        var failure = server.IsRunning && _absence == CopyRole.Silent ? CopyRole.Silent : CopyRole.Down;
        (_request, _state, _absence) = (null, state ?? _state, state is null ? failure : null);
        _wasRestartedByHand |= state is not null && _hadEnded;
    }

    /// <summary>Requests <c>/state</c> from the process's admin port. Returns the JSON response, or null if the request
    /// fails.</summary>
    /// <remarks>This method uses a plain socket, because <c>HttpClient</c> would make the native executable much
    /// larger. It uses HTTP/1.0, so the response ends when the connection closes.</remarks>
    private async Task<JsonNode?> RequestAsync()
    {
        try
        {
            using var client = new TcpClient(AddressFamily.InterNetwork);
            await client.ConnectAsync(IPAddress.Loopback, server.AdminPort);
            await client.GetStream().WriteAsync("GET /state HTTP/1.0\r\n\r\n"u8.ToArray());
            using var reader = new StreamReader(client.GetStream());
            return (await reader.ReadToEndAsync()).Split("\r\n\r\n", 2) is [_, var body] ? JsonNode.Parse(body) : null;
        }
        catch (Exception e) when (e is IOException or SocketException or JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
