using System.Diagnostics;

namespace Reference.Coordination;

/// <summary>The adapter for hosts that have no <see cref="SessionGate"/>, and so give the <see cref="Server"/> a
/// client's credentials. It takes them through a gate with default settings.</summary>
internal static class UngatedHosts
{
    private static readonly SessionGate Gate =
        new(GateSettings.Open, new(_ => throw new UnreachableException("only SASL needs MD5")));

    public static AuthOutcome OutcomeOf(AuthRequest request, string address) =>
        request.Outcome ?? ((AuthRequest)Gate.Take(Gate.Start(address, subject: null), request).Passed!).Outcome!;
}
