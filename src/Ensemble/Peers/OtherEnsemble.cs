namespace Reference.Ensemble.Peers;

/// <summary>A server of another ensemble, which has answered at a peer's address.</summary>
/// <param name="Id">That ensemble's id, if it has committed one.</param>
/// <param name="IsAlone">Whether the server is that ensemble's only voter.</param>
/// <param name="Prevails">Whether it is probably this server that has the wrong folder.</param>
/// <param name="Refusal">What is wrong, and what the operator can do.</param>
internal sealed record OtherEnsemble(ulong? Id, bool IsAlone, bool Prevails, string Refusal);
