namespace Reference.Worlds.Playground;

/// <summary>Explains the names that diagrams give to messages.</summary>
public static class MessageNames
{
    /// <summary>Each line has patterns, separated by <c>|</c>, and then their meaning. A pattern matches the beginning
    /// of a name, or any part of it after a <c>*</c>, or the whole name after a <c>=</c>. The first match
    /// wins.</summary>
    private static readonly (string Patterns, string Meaning)[] All =
    [
        // Transactions, whose markers ZAB's COMMIT would match
        ("*(late)", "The producer has given up on this request, but it was still on its way."),
        ("=COMMIT|COMMIT of|ABORT", "A marker, which ends the producer's open transaction in this partition."),
        ("InitProducerId", "The producer asks for a new epoch, which locks out its earlier instances."),
        ("OffsetFetch", "The producer asks where its group has stopped reading the input."),
        ("add ", "AddPartitionsToTxn: the producer announces where its transaction will write."),
        ("commit |abort ", "EndTxn: the producer asks the coordinator to end its transaction in this way."),
        ("verify ", "The partition asks the coordinator whether this write belongs to an open transaction."),
        ("take |refuse ", "The coordinator says whether this write belongs to an open transaction."),

        // Logins
        ("=ApiVersions|=the versions", "Before its login, a client may ask which requests the broker knows."),
        ("a handshake for", "SaslHandshake: the client names a mechanism, to log in or to renew its login."),
        ("=go on", "The broker offers this mechanism, and waits for the first token."),
        ("the password of|a guess at", "PLAIN has one token, with a name and a password."),
        ("the token of|a forged token", "A bearer token names a user and an end, and an identity provider signs it."),
        ("the name ", "SCRAM begins with the user's name and the client's half of a nonce."),
        ("prove it", "The broker completes the nonce, and sends it with the user's salt."),
        ("her proof|a proof from|the proof that", "A signature of this exchange, which needs the password."),
        ("=wrong|=an empty token", "The broker refuses a secret, and the client confirms that it has heard."),
        ("you are ", "The login is complete, and the client must renew it before this time."),
        ("=a request", "Any request that needs a login, such as Produce."),

        // ZAB
        ("*from memory", "The sender confirms data that isn't on its disk yet, so a power failure can undo it."),
        ("PING", "The leader's heartbeat. A follower that hears nothing for too long starts an election."),
        ("PONG", "A follower's answer to a heartbeat. A leader that hears no quorum steps down."),
        ("PROPOSE", "The leader asks a follower to save this write. Its number is the epoch and a counter."),
        ("ACKEPOCH", "The follower promises to ignore older epochs, and says where its history ends. A leader "
            + "sends it to ask for a newer history."),
        ("=ACK|ACK and", "The follower has the new leader's history and epoch on disk."),
        ("ACK", "The follower has this write, and all before it, on disk."),
        ("COMMIT p|offset ", "The member asks the coordinator to save how far it has read this partition."),
        ("COMMIT", "A quorum has this write on disk, so the follower may apply it."),
        ("VOTE for nobody", "The sender has no links to a quorum, and knows of no neighbour that has."),
        ("VOTE", "The sender has no leader, and votes for the candidate with the newest history. Unlike ZooKeeper's, "
            + "our candidates need links to a quorum."),
        ("“I lead”", "The sender has won an election, so the receiver may join it."),
        ("“I follow", "The sender already has a leader, and names it."),
        ("“I can't vote”", "The sender may have lost data, so it doesn't count until it has copied a leader's."),
        ("CEPOCH", "The sender asks to follow, and names the last epoch that it has promised."),
        ("NEWEPOCH", "The elected server asks for a promise to ignore all older epochs."),
        ("DIFF", "The receiver may keep its history. The writes that it lacks come next."),
        ("TRUNC", "The receiver must delete the writes that the sender doesn't have."),
        ("SNAP", "The receiver is so far behind that it gets a copy of all the data."),
        ("NEWLEADER", "The sender has sent its whole history. A follower must save it, and then answer with ACK."),
        ("UPTODATE", "A quorum has the leader's history, so the follower may apply it and serve clients."),
        ("connection closed|connection breaks", "The connection ends, and what was still on its way is lost."),
        ("connection", "Two servers open a connection, which delivers messages in order."),

        // Brokers and their controller
        ("late:", "A request of the controller whose connection has broken. It may still arrive."),
        ("forged", "A client pretends to be a broker or the controller."),
        ("*leads epoch|no leader in", "LeaderAndIsr: the controller says who leads, in which epoch, with which ISR."),
        ("FETCH OFFSETS", "The member asks where the group has stopped reading its partitions."),
        ("FETCH refused|question refused", "The sender doesn't lead in the epoch that the follower has named."),
        ("old FETCH", "A follower's request from an earlier leader epoch, which was delayed."),
        ("FETCH", "A follower asks for the records from this offset on, which proves that it has all before it."),
        ("watermark|high watermark", "The leader has no new records, and says how far the log is committed."),
        ("end of epoch|where does epoch", "A follower asks where its last epoch ends in the leader's log."),
        ("at offset|*ends at offset", "The logs agree at most up to this offset, so the follower deletes the rest."),
        ("epoch unknown", "The leader's log has no trace of the epoch that the follower has asked about."),
        ("store ISR", "The leader asks ZooKeeper to store a new set of in-sync replicas."),
        ("ISR stored", "ZooKeeper has stored the new set of in-sync replicas, so the leader may rely on it."),
        ("ISR not confirmed", "The leader's change has failed, or its result is unknown."),
        ("read the ISR|the ISR is|no such partition", "The leader reads from ZooKeeper which ISR is really stored."),
        ("“saved”|*is saved", "The leader tells the producer that its write has succeeded."),
        ("“not saved”", "The leader refuses a write: it no longer leads, or too few replicas are in sync."),
        ("“nothing new”", "The consumer has already read everything before the high watermark."),
        ("=read", "A consumer asks the leader for records. It gets only those before the high watermark."),
        ("*acks=0", "A producer sends a record, and wants no answer."),
        ("*acks=1", "A producer sends a record, and wants an answer as soon as the leader has it."),
        ("write the|write leader|write broker|write who|write topic|write ISR|write election",
            "The controller stores a decision in ZooKeeper."),
        ("write ", "A producer sends records, and wants an answer when all in-sync replicas have them."),
        ("record|*records|batch|new batch|=response", "The leader's answer to a fetch, with records from its log."),
        ("register", "A broker creates its ephemeral znode, which tells the controller that it is alive."),
        ("new metadata", "UpdateMetadata: the controller says which brokers live and lead, for clients that ask."),
        ("delete the log|stop the replica", "StopReplica: the controller takes a partition away from a broker."),
        ("order refused", "The controller's request was meant for an earlier life of this broker."),
        ("create the topic|delete the topic", "An operator asks for this in ZooKeeper, and the controller does it."),
        ("move to|note a move|cancel the move", "An operator moves the partition to other brokers, or stops that."),
        ("remove the controller", "An operator deletes the controller's znode, which forces an election."),

        // Znodes and sessions
        ("heartbeat|ping", "A sign of life, which keeps the sender's session from expiring."),
        ("connected", "The client has a session, which lasts as long as its heartbeats arrive in time."),
        ("connect", "The client asks for a session, or wants to go on with its session on this server."),
        ("open a session|end the session", "A session begins and ends with a write, which the leader orders."),
        ("session expired", "The client was silent for too long. Its session and its ephemeral znodes are gone."),
        ("check this session|the session ", "A server asks the leader whether a client's session is still open."),
        ("these sessions", "A follower tells the leader which of its clients have shown signs of life."),
        ("watch|read and watch", "The client wants to be told, once, when this changes."),
        ("“/", "A watch fires: the znode has changed."),
        ("the client has moved|session moved", "The client now uses its session on another server."),
        ("read |look for", "A read from ZooKeeper, which the client's own server answers."),
        ("create |change |delete ", "A write to the tree of znodes, which the ensemble's leader puts in order."),
        ("sync", "The client asks its server to catch up with the leader first."),
        ("created|version|data of", "The request has succeeded. A znode's version counts its changes."),
        ("no such znode|the znode exists|“no”", "The request has failed: the znode doesn't exist, or exists already."),
        ("wrong version", "The znode has changed since the client read it, so the write is refused."),

        // Consumer groups
        ("HEARTBEAT", "The member is alive. The answer tells it whether a rebalance has begun."),
        ("JOIN", "The member asks for a place in the group's next generation, and waits until all have asked."),
        ("SYNC", "The member asks for its partitions. One member has divided them, and sends the result along."),
        ("LEAVE", "The member leaves the group, so that others can take its partitions at once."),
        ("generation", "All members have joined, and this is the number of the new generation."),
        ("a member id", "The coordinator gives a new member its id, with which it must join again."),
        ("“join again”", "A rebalance has begun, so the member must give up its partitions and join again."),
        ("“wrong generation”|“unknown member”", "The group has gone on without this member, which must join anew."),
        ("“try again later”", "The coordinator isn't ready, for example because it still reads its log."),
        ("“I join”|“I leave”", "In the consumer protocol, a member joins and leaves with a heartbeat."),
        ("“I own", "A heartbeat that lists the member's partitions, which shows what it has given up."),
        ("epoch ", "The member's epoch. If partitions follow, it may read these, and must give up all others."),
        ("“nothing is committed”|*offset ", "The coordinator says where the group has stopped reading."),
        ("P0|P1|P2|P3|P4|P5|partition|no partitions", "The partitions that this member reads in the new generation."),
        ("the error|error ", "The request has failed with this error."),
        ("OK", "The request has succeeded."),
    ];

    private static readonly Dictionary<string, string?> Known = [];

    /// <summary>Returns what a message means, or null if its name is unknown.</summary>
    public static string? Explain(string name)
    {
        // Names differ in their numbers without end, but no meaning depends on them.
        var kind = string.Concat(name.Split(['0', '1', '2', '3', '4', '5', '6', '7', '8', '9']));
        if (name.Contains("acks=", StringComparison.Ordinal)) return Find(name);
        lock (Known) return Known.TryGetValue(kind, out var meaning) ? meaning : Known[kind] = Find(name);
    }

    private static string? Find(string name) =>
        Array.Find(All, line => Array.Exists(line.Patterns.Split('|'), pattern => pattern[0] switch
        {
            '*' => name.Contains(pattern[1..], StringComparison.Ordinal),
            '=' => name == pattern[1..],
            _ => name.StartsWith(pattern, StringComparison.Ordinal),
        })).Meaning ?? name switch
        {
            [>= 'A' and <= 'Z', >= '1' and <= '9'] => "A record of a transaction, named by it and by its partition.",
            [>= 'A' and <= 'Z', ..] when name.All(char.IsAsciiLetter) && name.Any(char.IsLower) =>
                "The request has failed with this error.",
            _ => null,
        };
}
