using System.Diagnostics;
using System.Runtime.InteropServices;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestFramework("Reference.Systematic.LowPriority", "Reference.Systematic")]

namespace Reference.Systematic;

/// <summary>Runs the systematic tests with a low CPU priority. The integration tests run at the same time, and their
/// servers must answer heartbeats in time.</summary>
public sealed class LowPriority : XunitTestFramework
{
    private const int SingleProcess = 0, Niceness = 10;

    public LowPriority(IMessageSink messages) : base(messages)
    {
        if (!OperatingSystem.IsLinux()) return;
        // Each thread has its own priority, which new threads and processes inherit.
        using var process = Process.GetCurrentProcess();
        foreach (ProcessThread thread in process.Threads) _ = SetPriority(SingleProcess, thread.Id, Niceness);
    }

    [DllImport("libc", EntryPoint = "setpriority")]
    private static extern int SetPriority(int kind, int id, int niceness);
}
