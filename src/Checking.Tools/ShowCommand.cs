using System.CommandLine;
using Reference.Checking.Messaging;

namespace Reference.Checking.Tools;

/// <summary>The command <c>show</c> serves a user's protocol to a browser.</summary>
internal static class ShowCommand
{
    public static Command Make(IReadOnlyList<ExploredWorld> worlds)
    {
        var name = new Argument<string>("world") { Description = "The protocol to show." };
        name.AcceptOnlyFromAmong([.. worlds.Select(world => world.Name)]);
        var port = new Option<int>("--port") { Description = "The port on this machine. By default, any free one." };
        var file = new Option<string?>("--run") { Description = "Open a run that explore or walk has saved." };
        var max = new Option<long>("--max-states")
        {
            Description = "Stop the search after this number of distinct states.",
            DefaultValueFactory = _ => ProtocolSite.MaxStates,
        };
        var command = new Command("show", "Step through a protocol in a browser.") { name, port, file, max };
        command.SetAction(parsed =>
        {
            var world = worlds.First(each => each.Name == parsed.GetValue(name));
            var show = world.Show ?? throw new InvalidDataException($"{world.Name} is no Protocol, so it has no page");
            var run = parsed.GetValue(file) is { } path ? CounterexampleFile.Load(path).MovesIn(world.Make(true)) : [];
            show(parsed.GetValue(port), new(parsed.GetValue(max)), run);
        });
        return command;
    }
}
