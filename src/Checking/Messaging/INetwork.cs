namespace Reference.Checking.Messaging;

/// <summary>What a search can observe of a protocol's simulation.</summary>
internal interface INetwork
{
    /// <summary>Numbers each node's state and each <see cref="Addressed"/> message, in the order in which the
    /// simulation has first seen them.</summary>
    Dictionary<object, int> Numbers { get; }

    /// <summary>The number of <see cref="Messages"/>.</summary>
    int InFlight { get; }

    /// <summary>The messages that are in flight.</summary>
    IEnumerable<Known> Messages { get; }
}

internal sealed record Addressed(int From, int To, Known Message);
