using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>A server on this machine that the live view can show.</summary>
public interface ILocalServer
{
    int Id { get; }

    int AdminPort { get; }

    int Pid { get; }

    /// <summary>Whether the process that this program started is still running.</summary>
    bool Runs { get; }

    /// <summary>The paths of the server's trace files, with the newest file last.</summary>
    IEnumerable<string> Traces { get; }

    void Kill();
}

/// <summary>What is known about a process at one moment.</summary>
/// <param name="Id">The id of the ensemble server or broker.</param>
/// <param name="View">What the page shows about the process.</param>
/// <param name="Absence">Says whether the process is silent or down. Null if the process responds.</param>
/// <param name="State">The last page <c>/state</c> that the process has sent, or null.</param>
/// <param name="Trace">The part of the trace that the process has written so far, or null.</param>
internal sealed record Reading(int Id, ProcessView View, CopyRole? Absence, JsonNode? State, TracePrefix? Trace);

/// <summary>Reads the state of one process from its admin port. At most one request is in flight.</summary>
internal sealed class WatchedProcess(string kind, ILocalServer server)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100), Silence = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _asked = new();
    private Task<JsonNode?>? _request;
    private JsonNode? _state;
    private CopyRole? _absence;
    private bool _hadEnded, _wasRestartedByHand;

    public string Name => $"{kind} {server.Id}";

    public ILocalServer Server => server;

    /// <summary>Asks the process for its state. If the response is late, this method returns the previous state, so a
    /// paused process can't stall the view.</summary>
    public async Task<Reading> ReadAsync()
    {
        var patience = _asked.IsRunning ? Patience : Silence;
        if (_request is { IsCompleted: true }) Accept(await _request);
        if (_request is null)
        {
            _asked.Restart();
            _hadEnded = !server.Runs;
            _request = RequestAsync();
            await Task.WhenAny(_request, Task.Delay(patience));
        }
        if (_request.IsCompleted) Accept(await _request);
        else if (_asked.Elapsed > Silence) _absence = CopyRole.Silent;

        var status = _absence switch { null => "is running", CopyRole.Silent => "doesn't respond", _ => "is down" };
        return new(server.Id, new(Name, status, _absence is null, server.Runs ? server.Pid : 0), _absence, _state,
            _wasRestartedByHand ? null : TracePrefix.Of(server.Traces.LastOrDefault()));
    }

    private void Accept(JsonNode? state)
    {
        // The admin port of a hanging server reports an error after some seconds.
        var failure = server.Runs && _absence == CopyRole.Silent ? CopyRole.Silent : CopyRole.Down;
        (_request, _state, _absence) = (null, state ?? _state, state is null ? failure : null);
        _wasRestartedByHand |= state is not null && _hadEnded;
    }

    /// <summary>Returns the page <c>/state</c>, or null if the process doesn't serve this page.</summary>
    /// <remarks>With HTTP/1.0, the response simply ends when the connection closes. The class <c>HttpClient</c> would
    /// make the native executable much larger.</remarks>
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
