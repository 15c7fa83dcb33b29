namespace Reference.Zab.Reconfig;

/// <summary>The parts of a server's config file that matter for a reconfig.</summary>
/// <param name="Lines">The <c>server.N</c> lines that the file had when the server started.</param>
/// <param name="Parse">Parses an address in a configuration, or returns null if it is malformed.</param>
internal sealed record ReconfigSettings(ImmutableArray<ServerLine> Lines, LineParser Parse)
{
    /// <summary>The lines with which the server has run before.</summary>
    public ImmutableArray<ServerLine> EarlierLines { get; init; } = [];

    /// <summary>Whether a line has changed, at this start or an earlier one. Peers may still have the old
    /// line.</summary>
    public bool WasEdited { get; init; }

    /// <summary>The setting <c>reconfigEnabled</c>: whether a server that no line lists may connect.</summary>
    public bool AdmitsUnlisted { get; init; } = true;

    public bool StandaloneEnabled { get; init; }

    /// <summary>Whether the server has a client port without TLS.</summary>
    public bool HasPlainPort { get; init; } = true;

    /// <summary>The setting <c>secureClientPort</c>, or null.</summary>
    public int? SecurePort { get; init; }

    /// <summary>Why this server can't take part in a reconfig in spite of <c>reconfigEnabled</c>, or null.</summary>
    public string? WhyFixed { get; init; }
}

/// <summary>What a server remembers of the configurations that were committed since it started.</summary>
/// <param name="Client">The latest client address that the server's own <c>server.N</c> line has had. It stays in use
/// if a later line has none.</param>
/// <param name="Committed">The last committed configuration that the server has acted on.</param>
/// <param name="FileWins">Whether the config file's addresses still override those of a logged configuration with the
/// same version.</param>
internal sealed partial record ReconfigState(
    (string? Host, int Port)? Client, MemberConfig? Committed = null, bool FileWins = true) : IFingerprinted;
