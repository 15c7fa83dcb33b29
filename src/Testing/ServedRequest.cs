namespace Reference.Testing;

/// <summary>A client's request that a broker has served, or is still serving.</summary>
/// <param name="Broker">The broker's id.</param>
/// <param name="Request">The kind of request.</param>
/// <param name="Version">The request's version.</param>
/// <param name="ClientId">The first 255 characters of the client's <c>client.id</c>, or null if it sent none.</param>
/// <param name="Time">When the broker began to serve it, by <see cref="TestCluster.Now"/>.</param>
public sealed record ServedRequest(
    int Broker, KafkaRequest Request, int Version, string? ClientId, DateTimeOffset Time);
