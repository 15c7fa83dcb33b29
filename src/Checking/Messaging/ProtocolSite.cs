using System.Web;
using Reference.Checking.Playing;
using Reference.Checking.Purity;
using Reference.Checking.Serving;

namespace Reference.Checking.Messaging;

/// <summary>Serves a user's protocol, and searches it meanwhile. An address holds a whole run, so the server remembers
/// nothing about a visitor.</summary>
internal sealed class ProtocolSite(
    string name, NetworkState start, Func<Bounds, NetworkSearch> makeSearch, TextWriter output)
{
    public const long MaxStates = 1_000_000;

    private readonly Lock _simulation = new();
    private volatile SearchPanel _search = new(start.Handlers);

    /// <param name="run">The run that the printed address opens.</param>
    public void Serve(int port, Bounds bounds, IEnumerable<Move> run, CancellationToken stop)
    {
        using var server = new LoopbackServer(port, Answer);
        output.WriteLine($"{name}: open {server.Origin}{RunPage.Link(run, 0)} in a browser, and end with Ctrl+C");
        output.Flush();
        var serving = Task.Run(() => server.RunAsync(stop), CancellationToken.None);
        Search(bounds, stop);
        serving.GetAwaiter().GetResult();
    }

    private void Search(Bounds bounds, CancellationToken stop)
    {
        try
        {
            var search = makeSearch(bounds with { GoesOn = GoesOn });
            var explored = search.Run();
            _search = _search with { Result = (search, explored) };
            output.WriteLine($"{name}: {explored}");
        }
        catch (RefusalException refusal)
        {
            _search = _search with { Refusal = refusal.Message };
            output.WriteLine($"{name}: {refusal.Message}");
        }

        bool GoesOn(int depth, long states)
        {
            _search = _search with { States = states };
            return !stop.IsCancellationRequested && bounds.GoesOn?.Invoke(depth, states) != false;
        }
    }

    private Response Answer(string path, string query)
    {
        try
        {
            lock (_simulation)
                return path switch
                {
                    "/" => Page(200, Run(query)),
                    "/search" => new(200, "text/html", $"{_search.Draw()}"),
                    _ => Response.OfResource(path[1..]) ?? Problem(404, "There is no such page."),
                };
        }
        catch (InvalidDataException e)
        {
            return Problem(400, e.Message);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Problem(500, e is RefusalException ? e.Message : UserCode.Describe(e));
        }
    }

    private Html Run(string query)
    {
        var values = HttpUtility.ParseQueryString(query);
        var moves = MoveText.Read(values["run"] ?? "");
        var run = new NetworkRun(start, moves);
        var possible = run.Moves.AsSpan().CommonPrefixLength(moves.AsSpan());
        if (possible < run.Moves.Length) run = new(start, moves[..possible]);
        if (!int.TryParse(values["step"] ?? $"{possible}", out var step))
            throw new InvalidDataException($"'{values["step"]}' isn't the number of a step");
        return new RunPage(run, Math.Clamp(step, 0, possible)) { IsCutShort = possible < moves.Length }
            .Draw(_search.Draw());
    }

    private Response Problem(int status, string reason) => Page(status, $"""
        <main class="sheet"><h1>This address can't be shown.</h1><pre class="note" role="alert">{reason}</pre>
        <p>Go back, or to the <a href="/">start</a>.</p></main>
        """);

    private Response Page(int status, Html content) => new(status, "text/html", Html.Of($"""
        <!doctype html>
        <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
        <title>{name}</title><link rel="icon" href="/icon.svg"><link rel="stylesheet" href="/site.css">
        <link rel="stylesheet" href="/play.css"><link rel="stylesheet" href="/protocol.css">
        <script type="module" src="/protocol.js"></script></head>
        <body><div id="app"><header class="top"><b>{name}</b><a href="/">Start again</a></header>{content}</div>
        <p id="gone" class="note" role="alert" hidden>Your program doesn't answer. Start it again.</p></body></html>
        """).ToString());
}
