namespace Reference.Checking.Tools;

/// <summary>Shows a search's progress on standard error: every two seconds on a terminal, and every minute in a log.
/// </summary>
internal sealed class ProgressLine(string name)
{
    private readonly bool _isTerminal = !Console.IsErrorRedirected;
    private readonly Lock _printing = new();
    private Progress? _last;

    public void Print(Progress p)
    {
        lock (_printing)
        {
            var last = _last ??= p;
            if (p.Seconds < last.Seconds) _last = p; // a second search has begun
            if (p.Seconds < last.Seconds + (_isTerminal ? 2 : 60)) return;
            var rate = (p.States - last.States) / (p.Seconds - last.Seconds);
            var line = $"{name}: depth {p.Depth}, {p.States:N0} states, {rate:N0}/s, {p.Frontier:N0} states waiting: "
                + $"at least {p.Frontier / Math.Max(1, rate):N0} s more";
            Console.Error.Write(_isTerminal ? $"\r{line}   " : line + Environment.NewLine);
            _last = p;
        }
    }

    public void End()
    {
        if (_isTerminal) Console.Error.Write("\r" + new string(' ', 110) + "\r");
    }
}
