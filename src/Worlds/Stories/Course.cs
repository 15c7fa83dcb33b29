using Reference.Worlds.Running;
using static Reference.Worlds.Running.Deed;
using static Reference.Worlds.Stories.Cue;

namespace Reference.Worlds.Stories;

/// <summary>The stories of the normal case. Each uses only words that it or an earlier one has introduced.</summary>
public static class Course
{
    public static ImmutableArray<Chapter> All { get; } =
    [
        WriteIsCommitted, LeaderIsElected, FollowerCatchesUp, SessionExpires, RecordIsRead, BrokerFails, GroupShares,
        MemberJoins, TransactionCommits, LinksFail,
    ];

    private static Cue FirstWrite => Until("Server 1 applies 1.1", Hush.At(), Write.At());

    private static Chapter WriteIsCommitted => new("a-write-is-committed", "A write is committed", Recording.Zab,
        "only-in-memory")
    {
        Scenes =
        [
            new("These three ZooKeeper servers keep copies of the same data, so that it survives a failure. Server 3, "
                + "with the filled circle, is the *leader*: it puts all writes in order. The others follow it.",
                Until("Server 1 follows server 3", Hush.At())),
            new("A client asks for a write. The leader numbers it 1.1, sends it to both followers, and saves it on "
                + "its own disk. One copy isn't enough, because this server could fail.",
                Until("Server 3 saves 1.1", Write.At())),
            new("Server 2 receives 1.1 into memory, which a power failure would erase. So it saves 1.1 on disk, below "
                + "the line, and only then answers with ACK.", Until("Server 2 saves 1.1")),
            new("The ACK arrives, so the leader knows of two copies on disk. Two of three are more than half of the "
                + "servers, and any such majority is a *quorum*.", Until("Server 3 commits 1.1")),
            new("A write that a quorum has on disk is *committed*: it will never be lost. The client may now hear "
                + "“saved”, and the followers hear COMMIT. Everything before the bar is committed.",
                Until("Server 1 applies 1.1")),
            new("Now server 1 dies. The other two are still a quorum, so the next write is committed just as fast.",
                Until("Server 1 is killed", Kill.At(1)), Until("Server 2 applies 1.2", Write.At())),
            new("When server 2 is cut off, the leader is alone. It saves 1.3, but can't commit it, so 1.3 stays "
                + "beyond the bar. ZooKeeper would rather stop than promise what it may not keep.",
                Until("Server 2 is cut off", CutOff.At(2)), Until("Server 3 saves 1.3", Write.At())),
        ],
        Question = "What is a quorum, and why is it enough?",
        Answer = "A quorum is more than half of the servers. Any two quorums share a server, so whichever quorum "
            + "carries on after a failure, one of its servers has every committed write.",
        Otherwise = "This works only if an ACK really means “on disk”.",
        Labs = [("commit", "When to commit")],
    };

    private static Chapter LeaderIsElected => new("a-leader-is-elected", "A leader is elected", Recording.Zab,
        "half-is-not-a-majority")
    {
        Scenes =
        [
            new("Server 3 leads, and has committed the write 1.1. But a leader can fail too. How would the others "
                + "notice, and who would take over?", FirstWrite),
            new("The leader regularly sends PING, and its followers answer with PONG. Such a *heartbeat* says only "
                + "“I am still here”.", Until("PONG reaches server 3")),
            new("Now the network cuts server 3 off. Its followers can't tell whether it is dead or only out of reach. "
                + "After a while without a heartbeat, they give up on it.",
                Until("Server 1 leaves its leader", CutOff.At(3))),
            new("They hold an *election*. Each votes for the server with the newest data, or for the higher number if "
                + "both have the same. Two votes are a quorum, so server 2 wins. Unlike ZooKeeper's, our servers vote "
                + "only for one that reaches a quorum. Story 10 shows why.", Until("Server 2 is elected")),
            new("Each leader's term has a number, its *epoch*. Server 3 led epoch 1, so server 2 takes epoch 2. A "
                + "quorum promises, on disk, never to follow a leader of an older epoch again.",
                Until("Server 1 saves promise 2")),
            new("Server 2 makes sure that this quorum has all its data, and begins to lead. The epoch is the first "
                + "part of each write's number, so its first write is 2.1.",
                Until("Server 2 leads epoch 2"), Until("Server 1 applies 2.1", Write.At())),
            new("The network heals. Nobody could tell server 3 to stop, but its old epoch would now be refused. To "
                + "shut out a replaced leader by its number is *fencing*. So server 3 joins epoch 2 as a follower.",
                Until("Server 3 follows server 2", Heal.At())),
        ],
        Question = "What is an epoch, and what is it for?",
        Answer = "An epoch is the number of a leader's term, and each new leader takes a higher one. A quorum promises "
            + "to ignore older epochs, so a replaced leader can commit nothing, even if it thinks that it leads.",
        Otherwise = "An epoch has only one leader because a quorum is more than half.",
        Labs = [("vote", "Whom to vote for"), ("heartbeats", "Heartbeats and their deadlines")],
    };

    private static Chapter FollowerCatchesUp => new("a-follower-catches-up", "A follower catches up", Recording.Zab,
        "the-missing-first-step")
    {
        Scenes =
        [
            new("Each server keeps its writes in the leader's order. This list is its *history*, and at the moment "
                + "all three histories are the same.", FirstWrite),
            new("Server 1 dies, and the others commit 1.2 and 1.3 without it.",
                Until("Server 1 is killed", Kill.At(1)), Until("Server 2 applies 1.3", Write.At(), Write.At())),
            new("Server 1 starts again, with what it has on disk. It calls for an election, but the others answer "
                + "that they have a leader already.", Until("“I lead” reaches server 1", Restart.At(1))),
            new("So server 1 asks to follow. It learns the leader's epoch, and reports that its own history ends with "
                + "1.1.", Until("ACKEPOCH reaches server 3")),
            new("The leader sends just what is missing, 1.2 and 1.3, and server 1 saves both. This is called "
                + "*synchronization*. A write that the leader doesn't have would be deleted now.",
                Until("Server 1 saves up to 1.3")),
            new("UPTODATE tells server 1 what is committed. It applies these writes in order, so its data is the same "
                + "as everybody's, and it may serve clients again.", Until("Server 1 follows server 3")),
            new("Each server answers reads from its own copy. Now 1.4 is committed, but the link to server 1 is slow. "
                + "A client that reads there still gets the old data. This is a *stale read*.",
                Until("Server 2 applies 1.4", Write.At(), Delay.At(1) with { Other = 2 })),
            new("Soon server 1 has 1.4 too. ZooKeeper allows stale reads because they need no quorum. A client always "
                + "sees its own writes. For fresher data it first calls sync, which lets its server catch up.",
                Until("Server 1 applies 1.4")),
        ],
        Question = "Why does a server that was away end up with the same data?",
        Answer = "Before it serves anybody, it makes its history equal to the leader's. The same writes in the same "
            + "order give the same data, though not at the same moment, so a read can be stale.",
        Otherwise = "The order matters, and so does every single write.",
        Labs = [("sync", "Synchronization")],
    };

    private static Chapter SessionExpires => new("a-session-expires", "A session expires", Recording.Sessions,
        "read-first-watch-later")
    {
        Scenes =
        [
            new("Together, the ZooKeeper servers are an *ensemble*, which we now draw as one. Programs use it to "
                + "learn who is alive. Here, a watcher wants to know about a worker.",
                Until("“connected” reaches the watcher", Hush.At())),
            new("Each client has a *session* with the ensemble, drawn as a ring. The ring empties as time passes, and "
                + "each heartbeat fills it again.", Until("OK reaches the worker"), Until("OK reaches the watcher")),
            new("The worker creates a small entry, /alive, and ties it to its session. Such an entry is called an "
                + "*ephemeral znode*.",
                Until("The ensemble creates /alive", Write.At()), Until("OK reaches the worker")),
            new("The watcher reads /alive, and leaves a *watch* on it: “tell me when this changes”.",
                Until("“watch /alive” reaches the ensemble", Read.At()), Until("OK reaches the watcher")),
            new("The worker dies, and can't tell anybody. But its heartbeats end, so its ring runs empty. The "
                + "ensemble ends the session, and deletes /alive with it.",
                Until("The ensemble deletes /alive", Kill.At(1))),
            new("The watch fires, so the watcher knows. In just this way, Kafka learns that one of its servers has "
                + "died.", Until("“/alive is gone” reaches the watcher")),
        ],
        Question = "How does anybody learn that a program has died?",
        Answer = "Its heartbeats end, so its session expires and its ephemeral znodes are deleted. Whoever watches "
            + "them is told.",
        Otherwise = "A watch reports only what changes after it is set.",
    };

    private static Chapter RecordIsRead => new("a-record-reaches-a-consumer", "A record reaches a consumer",
        Recording.Partition, "read-and-gone")
    {
        Scenes =
        [
            new("Kafka's servers are called brokers. They keep records in logs, and one such log is a *partition*. "
                + "This one has a copy, or replica, on each of three brokers, and broker 1 leads it.",
                Until("FETCH 0 reaches broker 1", Hush.At())),
            new("The bracket marks the replicas that keep up with the leader. They are the in-sync replicas, or "
                + "*ISR*. Now a client writes record A, and the leader stores it.",
                Until("Broker 1 stores A", Write.At())),
            new("Followers ask for records with FETCH. Broker 2 gets A, and its next FETCH tells the leader so. Two "
                + "of three would be a quorum, but Kafka waits for the whole ISR, and broker 3 is slow.",
                new Cue("FETCH 1 reaches broker 1", 1, [Delay.At(4) with { Other = 1 }])),
            new("The bar in the log is the *high watermark*: the whole ISR has everything to its left. Readers, "
                + "called consumers, get only that part. So the client can't read A yet.",
                new Cue("“nothing new” reaches the client", 1, [Read.At()])),
            new("At last, broker 3 has A too. The high watermark passes A, which commits it, and the client hears "
                + "“saved”. It has asked for this wait with the setting *acks=all*.",
                Until("“saved” reaches the client")),
            new("The client reads A, which all in-sync replicas have. With acks=1 it would have heard “saved” when "
                + "only broker 1 had A, and with acks=0 it awaits no answer. Both are faster, and can lose A.",
                Until("“record A” reaches the client", Read.At())),
        ],
        Question = "What are the ISR and the high watermark?",
        Answer = "The ISR is the set of replicas that keep up with the leader, which waits for all of them. The high "
            + "watermark is how far they all have the log. Records before it are committed, and only they are read.",
        Otherwise = "A record beyond the high watermark can still vanish.",
        Labs = [("watermark", "The high watermark")],
    };

    private static Chapter BrokerFails => new("a-broker-fails", "A broker fails, and the controller acts",
        Recording.Partition, "back-so-fast")
    {
        Scenes =
        [
            new("Brokers hold no elections for a partition. One broker, the *controller*, picks the leaders, and keeps "
                + "its choices in ZooKeeper. There, it also watches each broker's session.",
                Until("Broker 1 leads epoch 0", Hush.At()), Until("“saved” reaches the client", Write.At())),
            new("Broker 1, the leader, dies. Its heartbeats end, and its session expires. So the controller takes it "
                + "out of the ISR, and picks broker 2 from those that remain.",
                Until("The controller chooses broker 2", Kill.At(2))),
            new("Any in-sync replica will do, because each has every committed record. As in ZooKeeper, the new "
                + "term gets a higher number, here called the *leader epoch*.", Until("Broker 2 leads epoch 1")),
            new("The ISR is smaller now, so the leader waits only for broker 3, and writes go on. The setting "
                + "*min.insync.replicas* says how small it may get. Here that is 2.",
                Until("“saved” reaches the client", Write.At())),
            new("Broker 1 returns as a follower. It asks the new leader where the old epoch ended, in case it has "
                + "records to delete, and then fetches what it has missed.", Until("Broker 1 stores B", Restart.At(2))),
            new("Broker 1 has caught up, so the leader adds it to the ISR again. From now on, the high watermark waits "
                + "for it, and it may lead.", Until("“ISR stored” reaches broker 2")),
            new("Now broker 2 is cut off, and replaced. It still thinks that it leads, but it is fenced, and can "
                + "commit nothing: nobody fetches in its old epoch, and ZooKeeper won't let it shrink the ISR.",
                Until("Broker 1 leads epoch 2", CutOff.At(3))),
            new("Broker 3 dies too, so “the whole ISR” is a single copy. That is below min.insync.replicas, so the "
                + "leader refuses a write with acks=all. One with acks=1 would still be taken.",
                Until("Broker 1 leads epoch 3", Kill.At(4)), Until("“not saved” reaches the client", Write.At())),
        ],
        Question = "Why does no committed record get lost when the leader dies?",
        Answer = "A record is committed only when the whole ISR has it, and the controller picks the new leader from "
            + "the ISR. A broker that is dead or slow leaves the ISR, and returns only when it has caught up.",
        Otherwise = "So whoever is in the ISR must really have the records.",
        Labs = [("truncation", "Which records to delete")],
    };

    private static Chapter GroupShares => new("a-group-shares-partitions", "A group shares partitions",
        Recording.Group, "alive-but-not-working")
    {
        Scenes =
        [
            new("Consumers that share work form a *group*, in which each partition has one reader. A broker, the "
                + "coordinator, keeps track. So far only member 1 runs, so it reads all six partitions.",
                Until("Member 1 owns P0 P1 P2 P3 P4 P5", Hush.At(), Kill.At(2), Kill.At(3))),
            new("A record arrives in P0. Member 1 processes it, and has the coordinator save how far it has read. "
                + "This position is called an *offset*.", Until("The coordinator commits P0", Write.At())),
            new("Members 2 and 3 start, and ask to join. The partitions must be divided anew, which is a *rebalance*. "
                + "Member 1 learns this from the answer to its next heartbeat.",
                Until("“join again” reaches member 1", Restart.At(2), Restart.At(3))),
            new("Member 1 gives up its partitions, and joins again. When all have joined, each gets its share. Like an "
                + "epoch, each division has a higher number, its *generation*.", Until("Member 1 owns P0 P1")),
            new("Member 1 dies. Its session runs out, so the coordinator removes it, and begins another rebalance.",
                Until("The coordinator removes member 1", Kill.At(1))),
            new("The other two share all six partitions. Member 2 gets P0, and goes on from the saved offset, so no "
                + "record is skipped.", Until("Member 2 owns P0 P1 P2")),
        ],
        Question = "What happens to the partitions of a member that dies?",
        Answer = "Its session expires, and a rebalance gives them to the others in a new generation. They go on from "
            + "the offsets that it has saved.",
        Otherwise = "But a heartbeat shows only that a member runs, not that it works.",
    };

    private static Chapter MemberJoins => new("a-member-joins-without-a-pause", "A member joins without a pause",
        Recording.TwoGroups, "refused-for-no-reason")
    {
        Scenes =
        [
            new("Two groups read the same four partitions, and each is about to get a second member. The left one "
                + "rebalances in the classic way. The right one uses Kafka's newer *consumer protocol*.",
                Until("Member 1 owns P0 P1 P2 P3", Hush.At(), Kill.At(2), Kill.At(5))),
            new("Member 2 joins on the left. Nobody knows yet who will get what, so member 1 must give up all its "
                + "partitions. In a larger group, everybody would stop like this.",
                Until("Member 1 gives up P0 P1 P2 P3", Restart.At(2))),
            new("A record arrives in P0. Member 3 reads it for the right group, but on the left nobody may.",
                Until("Member 3 reads P0", Write.At())),
            new("Only when all have joined does member 1 get P0 back, and read the record. The pause lasts as long as "
                + "the slowest member takes, even for partitions that don't move.", Until("Member 1 reads P0")),
            new("Now member 4 joins on the right. Here the coordinator divides the partitions itself, and each "
                + "division has an epoch. Member 4 is to get P2 and P3, but not while member 3 has them.",
                Until("“epoch 2: nothing” reaches member 4", Restart.At(5))),
            new("The answer to member 3's next heartbeat lists only P0 and P1. So it gives up just the other two, "
                + "which is called *revocation*.", Until("Member 3 gives up P2 P3")),
            new("A record arrives in P1, in the middle of the change. Member 3 hasn't stopped, and reads it at once.",
                new Cue("Member 3 reads P1", 100, [Write.At()]), Until("“I own P0 P1” reaches the coordinator")),
            new("Member 3 has reported what it still owns, so P2 and P3 are free. Only now does member 4 get them, "
                + "which is why they never have two readers.", Until("Member 4 owns P2 P3")),
        ],
        Question = "Why can members read on while another one joins?",
        Answer = "The coordinator knows which partitions must move, and takes away only those. It assigns each of them "
            + "after its revocation, so nobody has to wait for the whole group.",
        Otherwise = "But a member that reads on also commits while its epoch changes.",
    };

    private static Chapter TransactionCommits => new("a-transaction-commits", "A transaction commits",
        Recording.Transactions, "the-hanging-transaction")
    {
        Scenes =
        [
            new("A client that writes is a producer. This one wants consumers to get two records, in two partitions, "
                + "both or neither. Kafka calls that a *transaction*.", Until("OK reaches the producer", Hush.At())),
            new("A broker, the *transaction coordinator*, keeps track. The producer tells it where it will write, and "
                + "it saves that the transaction is open.", Until("The coordinator saves “open”", Write.At())),
            new("The producer sends record A1. Partition 1 asks the coordinator whether the transaction is really "
                + "open, and only then stores the record.", Until("Partition 1 stores A1")),
            new("Partition 2 stores A2 likewise. But a consumer with the setting read_committed stops where an open "
                + "transaction begins. That is the bar, the *last stable offset*.", Until("Partition 2 stores A2")),
            new("The producer asks to commit, and the coordinator saves this. That one write decides for both "
                + "partitions, because any later coordinator would read it and finish the work.",
                Until("The coordinator commits")),
            new("It tells each partition with a special record, a *marker*, drawn as ✓. The bars move on, and the "
                + "consumer gets both records.", Until("The consumer reads A2")),
            new("In the next transaction, the producer writes B1, and dies before it can write B2.",
                Until("Partition 1 stores B1", Write.At()), new Cue("The producer is killed", 200, [Kill.At(1)])),
            new("It starts again, and asks for a higher epoch, which fences its old self in case that still runs. The "
                + "coordinator aborts what was open, with the marker ✗, so the consumer skips B1.",
                Until("The consumer skips B1", Restart.At(1))),
        ],
        Question = "Why does a consumer get both records of a transaction, or neither?",
        Answer = "One write of the coordinator decides, and markers carry that decision to each partition. Until its "
            + "marker is there, a record stays beyond the last stable offset.",
        Otherwise = "So each record needs a marker after it.",
    };

    private static Chapter LinksFail => new("only-some-links-fail", "Only some links fail", Recording.FiveServers,
        "the-winner-that-cannot-write")
    {
        Scenes =
        [
            new("Back to the ensemble, where our servers depart from ZooKeeper's. These five still elect by "
                + "ZooKeeper's rule. Each arc is a link between two of them, and three servers are a quorum.",
                Until("Server 1 follows server 5", Hush.At()), Until("Server 1 applies 1.1", Write.At())),
            new("A switch fails, and takes half of the links with it. This is a *partial cut*: servers 1, 2 and 3 "
                + "still reach each other. But the leader reaches only server 1, so it steps down.",
                Until("Server 5 steps down", CutLink.Between(1, 4), CutLink.Between(2, 4), CutLink.Between(2, 5),
                    CutLink.Between(3, 5), CutLink.Between(4, 5))),
            new("All have the same data, so ZooKeeper's rule prefers the higher number. Server 1 votes for 5, and "
                + "server 3 for 4. But servers 4 and 5 have one link each, so neither can hear three votes.",
                Until("“VOTE for 5” reaches server 5")),
            new("Servers 1, 2 and 3 could elect one of themselves, but nobody gives up a vote for a worse one. They "
                + "repeat their votes for as long as the cut lasts, and a client's write waits in vain.",
                new Cue("“VOTE for 5” reaches server 5", 5000, [Write.At()])),
            new("Now the servers restart with our rule, on the same links. Only a server with links to a quorum, "
                + "itself included, is a *candidate* and votes for itself. Servers 4 and 5 vote for nobody.",
                Until("Server 3 reaches a quorum", SwitchElection.At())),
            new("Each server then votes for the best candidate that it reaches. The best of all is server 3, so all "
                + "its neighbours vote for it, and with them it has a quorum.", Until("Server 3 is elected")),
            new("The write is committed, and only server 5 must wait for a link to the leader. Had the winner lacked "
                + "a committed write, it would first have copied the history of one of its voters.",
                Until("Server 1 applies 2.1")),
        ],
        Question = "Why is one server with links to a quorum enough for our election?",
        Answer = "Only such servers get votes, so the best of them gets those of all its neighbours, which make a "
            + "quorum. ZooKeeper's servers vote for the newest data, even if its server can't win.",
        Otherwise = "A candidate needs a working disk as well as links.",
    };
}
