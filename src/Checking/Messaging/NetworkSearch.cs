using System.Globalization;

namespace Reference.Checking.Messaging;

/// <summary>Explores a protocol's simulation, and tells the user why that takes long.</summary>
internal static class NetworkSearch
{
    public static Exploration Run<TNetwork>(string name, TNetwork network, ExplorationRequest request,
        TextWriter output, double secondsBetweenReports = 5) where TNetwork : class, IWorld<TNetwork>, INetwork
    {
        var (start, growth, nextReport) = (new Guarded<TNetwork>(network), new Growth(network), secondsBetweenReports);
        var model = new WorldModel<Guarded<TNetwork>>(() => start, request.Seed, state =>
        {
            growth.Visit(state.World);
            return state.Broken;
        });
        var explored = Explorer.Run(model, request.Bounds.ForModelWithMemory() with { Watch = Watch });
        if (explored.Stopped is not null) Print(growth.Describe());
        return explored;

        void Watch(Progress progress)
        {
            growth.Reach(progress.Depth);
            request.Bounds.Watch?.Invoke(progress);
            if (progress.Seconds < nextReport || progress.Frontier == 0) return;

            nextReport = progress.Seconds + secondsBetweenReports;
            Print(string.Create(CultureInfo.InvariantCulture,
                $"{progress.States:N0} states so far, depth {progress.Depth}, {progress.Seconds:F0} s; ")
                + growth.Describe());
        }

        void Print(string text)
        {
            // On a terminal, the command explore leaves the cursor at the end of its own line of progress.
            if (output == Console.Error && !Console.IsErrorRedirected) output.Write("\r\e[K");
            output.WriteLine($"{name}: {text}");
        }
    }
}
