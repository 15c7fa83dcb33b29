using Reference.Worlds.Catalog;
using static Reference.Worlds.Zoo.ZooBug;

namespace Reference.Worlds.Zoo;

/// <summary>The known bugs of logins at a broker.</summary>
public static partial class ZooBugs
{
    private static ZooBug[] Sasl() =>
    [
        new("H1", "SEC-SASL-7", "A client that has proved its own name may act under any other.",
            [typeof(ActsAsAnybody)], LoginWorlds.Plain, ByExplorer, "SEC-SASL-INV-1"),
        new("H2", "SEC-SASL-4", "A broker adds nothing to the client's nonce, so an overheard login works again.",
            [typeof(ClientChoosesNonce)], LoginWorlds.Scram, ByExplorer, "SEC-SASL-INV-1"),
        new("H3", "SEC-SASL-5", "A broker refuses the nonce as older librdkafka writes it.", [typeof(NonceTooStrict)],
            LoginWorlds.Scram, ByExplorer, "SEC-SASL-LIVE-1"),
        new("H4", "SEC-SASL-1", "A client keeps its login by beginning a renewal that it never finishes.",
            [typeof(ServesDuringRenewal)], LoginWorlds.Plain, ByExplorer, "SEC-SASL-INV-2"),
        new("H5", "SEC-SASL-8", "A login outlives its bearer token.", [typeof(OutlivesToken)], LoginWorlds.Bearer,
            ByExplorer, "SEC-SASL-INV-2"),
        new("H6", "SEC-SASL-9", "A renewal changes the user of a connection.", [typeof(RenewalChangesUser)],
            LoginWorlds.Plain, ByExplorer, "SEC-SASL-INV-3"),
        new("H7", "SEC-SASL-4", "A broker refuses an unknown user earlier than a wrong password.",
            [typeof(UnknownUserRefusedEarly)], LoginWorlds.Scram, ByExplorer, "SEC-SASL-INV-5"),
        new("H8", "SEC-SASL-3", "A renewal doesn't check the password, so a deleted user stays logged in.",
            [typeof(RenewalUnchecked)], LoginWorlds.Plain, ByExplorer, "SEC-SASL-INV-2"),
        new("H9", "SEC-SASL-10", "A client may guess again after a wrong password.", [typeof(AsksAgain)],
            LoginWorlds.Plain, ByExplorer, "SEC-SASL-INV-4"),
    ];
}
