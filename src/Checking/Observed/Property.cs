namespace Reference.Checking.Observed;

/// <summary>What a violation does to a client.</summary>
internal enum Harm
{
    Lost, Misplaced, Altered, OutOfOrder, Duplicated, WentBack, NotLinearizable, Skipped, OwnedTwice, NotFenced,
}

/// <summary>A promise to clients, which the histories of this folder judge from requests and responses alone. So
/// worlds, <c>simulate</c>, Coyote and <c>chaos</c> can all evaluate the same code.</summary>
/// <param name="Rule">The number of the invariant in spec/.</param>
internal sealed record Property(string Rule, string Claim)
{
    [Rule("CLIENT-INV-1")]
    public static readonly Property StaleActorsAreRefused =
        new("CLIENT-INV-1", "a request from an actor that has been replaced is refused");

    [Rule("CLIENT-INV-2")]
    public static readonly Property ImpostorsAreRefused =
        new("CLIENT-INV-2", "a request with wrong credentials, or with an epoch that nobody was granted, is refused");

    public static readonly Property
        AcknowledgedRecordsStay = new("REPL-INV-10",
            "every record acknowledged with acks=all is in the log of each later leader"),
        ConsumedRecordsStay = new("REPL-INV-11",
            "every record that a consumer has read is in the log of each later leader"),
        ReportedEndNeverGoesBack = new("REPL-INV-16",
            "the end offset that leaders report to consumers never goes back"),
        ReadersSeeOneLog = new("REPL-INV-19", "consumers read one log that only grows, whichever replica leads"),
        RecordsAreAppendedOnceInOrder = new("REPL-INV-20",
            "a producer's records are in the log in order, and those of an idempotent producer only once"),
        CommittedOffsetsAreReturned = new("GROUP-INV-5",
            "a member reads the last acknowledged offset or a later one, whichever broker coordinates the group"),
        OneOwnerPerPartition = new("GROUP-INV-6", "two members of one generation never own the same partition"),
        HealthyMembersStay = new("GROUP-INV-7", "a member that sends heartbeats in time stays in its group"),
        OneReaderPerPartition = new("GROUP-INV-13", "two members of a group never read the same partition"),
        FormerOwnersCommitNothing = new("GROUP-INV-14", "a member commits nothing for its successor's partition"),
        OwnersCanCommit = new("GROUP-INV-15", "a member can commit for a partition as long as it keeps it"),
        MembersCanComeBack = new("GROUP-INV-17", "a member can join again, and a static one can restart"),
        GroupSettles = new("GROUP-LIVE-3", "without faults, each subscribed partition gets one reader that wants it"),
        EphemeralsEndWithTheirSession = new("COORD-INV-1", "every ephemeral znode has a live session"),
        NamesNeverRepeat = new("COORD-INV-11", "the name of a sequential znode is never reused"),
        ReadsNeverGoBack = new("COORD-INV-12", "a session never reads an older state than it has read before"),
        WritesAndSyncsAreLinearizable = new("COORD-INV-18",
            "writes and syncs are linearizable: each takes effect between its request and its response"),
        WatchersHearOfChanges = new("COORD-INV-20",
            "a client that watches a znode gets the event before any response that shows the change"),
        SessionsKeepTheirOrder = new("COORD-INV-34",
            "a write takes effect before the responses on its session's later connections, or never");

    public Violation Broken(Harm harm, string facts) => new(this, harm, facts);

    public Broken BrokenBy(string facts) => new(Rule, Claim, facts);
}

/// <summary>Observations that contradict a property.</summary>
internal sealed record Violation(Property Property, Harm Harm, string Facts)
{
    public Broken Broken => Property.BrokenBy(Facts);
}
