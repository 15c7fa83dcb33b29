using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>The file <c>.all-flushed</c> says that the logs of a directory have on disk all that they have
/// acknowledged, so a power failure takes none of it. Today's settings can't say that, because they may have changed.
/// </summary>
[Rule("CTRL-REBOOT-5")]
internal sealed class FlushMark(IDisk disk)
{
    public const string Name = ".all-flushed";

    public bool IsSet { get; private set; } = disk.Exists(Name);

    /// <summary>Is for a start that has lost nothing, and whose logs all flush.</summary>
    public void Set()
    {
        if (!IsSet) disk.Open(Name, create: true).Dispose();
        IsSet = true;
    }

    /// <summary>Precedes settings with which a log acknowledges unflushed records.</summary>
    public void Withdraw()
    {
        if (!IsSet) return;
        disk.Delete(Name);
        disk.FlushFolder("");
        IsSet = false;
    }
}
