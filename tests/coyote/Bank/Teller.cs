using System.Runtime.CompilerServices;

namespace Bank;

/// <summary>Awaitables that cross the border between two assemblies.</summary>
public sealed class Teller
{
    public TaskAwaiter GetAwaiter() => Task.Delay(1).GetAwaiter();

    public static async Task Queue() => await new Turn();

    public static async ValueTask QueueAsValue() => await new Turn();

    private sealed class Turn : INotifyCompletion
    {
        public bool IsCompleted => false;

        public Turn GetAwaiter() => this;

        public void OnCompleted(Action continuation) => Task.Run(continuation);

        public void GetResult()
        {
        }
    }
}
