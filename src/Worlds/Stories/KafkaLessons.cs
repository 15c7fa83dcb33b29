namespace Reference.Worlds.Stories;

/// <summary>The tutorials about partition replication and about the controller.</summary>
public static class KafkaLessons
{
    private const string TwoBrokers = "Two servers, called brokers, each keep a copy of one log. A controller chooses "
        + "which broker leads, and stores its choice in a service called the ensemble. ";

    private const string ControllerRole = "One of the servers, called brokers, is also the controller. The controller "
        + "decides which broker leads the log, and stores its decisions in a service called the ensemble. ";

    public static ImmutableArray<Lesson> All { get; } =
        [SavedTooSoon, ReadAndGone, CutTooMuch, BackSoFast, LastWrite, ReadFirst];

    private static LessonStep FirstLeads => new("1",
        "Broker 1 learns that it leads. Each period of leadership has a number, called its epoch.");

    private static LessonStep SecondFollows =>
        new("1.1", "Broker 2 learns that it follows. Its job is to copy the leader's records.");

    private static LessonStep SecondIsChosen => new("11.1",
        "The controller chooses broker 2 as the next leader. It may choose any broker on the list of in-sync replicas "
        + "(ISR).");

    private static Lesson SavedTooSoon => new("saved-too-soon", "“Saved”, said too soon",
        "The leader confirms a record that no other broker has. The next leader has an empty log.", "REPL-ACK-3", "D10")
    {
        Opening = TwoBrokers + "A client wants to write a record that survives the failure of a broker.",
        Steps =
        [
            FirstLeads,
            SecondFollows,
            new("5", "The client sends record A with acks=all, which asks the leader to wait for the copies. "
                + "Broker 1 ignores this, and answers “saved” at once."),
            new("14", "Broker 1 crashes before broker 2 has copied A."),
            SecondIsChosen,
            new("1.1", "Broker 2 leads with an empty log. Record A is lost, although the client was told “saved”."),
        ],
        Question = "The client believes that A is safe. Which step puts a log without A in charge?",
        Hint = "The controller has made its choice, but broker 2 doesn't know it yet.",
        Moral = "With the rule, the leader answers only when every in-sync replica has the record. Here the client "
            + "would get no answer, and would send A again to the new leader.",
    };

    private static Lesson ReadAndGone => new("read-and-gone", "Read today, gone tomorrow",
        "A client reads a record that only the leader has. The next leader has never seen it.", "REPL-READ-1", "D12")
    {
        Opening = TwoBrokers + "A client writes to the log, and reads from it.",
        Steps =
        [
            FirstLeads,
            SecondFollows,
            new("5", "The client sends record A. The bar in the log, called the high watermark, stays before A until "
                + "broker 2 has a copy."),
            new("6", "The client reads. Broker 1 ignores the bar, and returns A."),
            new("14", "Broker 1 crashes with the only copy of A."),
            SecondIsChosen,
            new("1.1", "Broker 2 leads without A. The client has read a record that no later reader will see."),
        ],
        AnswerStep = 4,
        Question = "Only broker 1 has A so far. Which step lets somebody rely on this record too early?",
        Hint = "Nobody has seen A yet, so it could still vanish without harm. Who could look?",
        Moral = "With the rule, clients read only the records before the high watermark. Every in-sync replica has "
            + "these records, so the next leader has them too.",
    };

    private static Lesson CutTooMuch => new("cut-too-much", "Cut too much",
        "A restarted follower deletes a record that was already confirmed. Then this follower becomes the leader.",
        "REPL-TRUNC-1", "D1")
    {
        Opening = TwoBrokers + "After a restart, a follower must delete the records that its leader lacks.",
        Steps =
        [
            new("4.0.1", "Broker 2 connects to broker 1."),
            new("0.0.1", "Broker 1 accepts the connection."),
            new("0.1", "Broker 2 sees that the connection is open."),
            FirstLeads,
            SecondFollows,
            new("5", "The client sends record A, and waits until both brokers have it."),
            new("0.0.1", "Broker 2 asks the leader for new records. This request is called a fetch."),
            new("0.1", "Broker 2 copies A. The bar, called the high watermark, stays before A until a broker knows "
                + "that both have it."),
            new("0.0.1", "The next fetch proves that broker 2 has A. The leader moves its bar, and tells the client "
                + "“saved”."),
            new("14.1", "Broker 2 crashes before it hears that the bar has moved. Its page cache keeps record A."),
            new("9.1", "Broker 2 restarts. Its own bar is still before A."),
            new("10.1", "Broker 2 tells the ensemble that it is back."),
            new("1.1", "Broker 2 follows again. Without asking the leader, it deletes everything after its own bar."),
            new("14", "Broker 1 crashes before broker 2 can copy A again."),
            SecondIsChosen,
            new("1.1", "Broker 2 leads with an empty log. Record A is lost, although both brokers once had it."),
        ],
        AnswerStep = 13,
        Question = "Both brokers have the saved record A. Which step makes one of them delete it?",
        Hint = "A follower cuts its log when it learns whom it follows. Look where the bar of broker 2 is.",
        Moral = "A follower's high watermark can be out of date. With the rule, the follower asks the leader where "
            + "their logs differ, and deletes only from there. Broker 2 would keep A.",
    };

    private static Lesson BackSoFast => new("back-so-fast", "Back so fast that nobody noticed",
        "A broker loses power and its last record. It returns, still counts as up to date, and becomes the leader.",
        "CTRL-REBOOT-1", "D13")
    {
        Opening = "Three servers, called brokers, each keep a copy of one log. Broker 1 leads. All three are on the "
            + "list of in-sync replicas (ISR), from which a controller chooses the next leader.",
        Steps =
        [
            new("4", "The client sends record A, and waits until all three brokers have it."),
            new("1.1", "Broker 2 copies A into its page cache. To be fast, brokers don't wait for their disks."),
            new("1.2", "Broker 3 copies A too."),
            new("1.1", "Broker 2 asks for the records after A. So the leader knows that broker 2 has A."),
            new("1.2", "Broker 3 does the same. The leader tells the client “saved”."),
            new("16.1", "Broker 2 loses power, and with it record A. Two copies remain, so no harm is done yet."),
            new("10.1", "Broker 2 is back before anyone has missed it. The controller leaves it in the ISR."),
            new("8.1", "The controller chooses broker 2 as the next leader, for example to spread the load."),
            new("0.1", "Broker 2 leads with an empty log. The other brokers will delete A to match their leader."),
        ],
        AnswerStep = 7,
        Question = "Broker 2 has lost A. Which step lets it count as in sync all the same?",
        Hint = "If broker 2 stayed away, it would be removed from the ISR. What if it is quicker than that?",
        Moral = "With the rule, the controller removes a broker from the ISR after a power failure. The broker can "
            + "lead again only after it has copied the missing records.",
    };

    private static Lesson LastWrite => new("old-controller", "The old controller's last write",
        "A new controller has taken over. A delayed write of the old controller still succeeds.", "CTRL-FENCE-1", "E1")
    {
        Opening = ControllerRole + "Now broker 1 is the controller.",
        Steps =
        [
            new("19.1", "Broker 2 is silent for too long. The ensemble ends its session, and takes it off the list of "
                + "brokers."),
            new("17", "The controller sees this, and sends a write: broker 2 is no longer in sync. The write lacks "
                + "the condition “only if I am still the controller”."),
            new("17", "The ensemble first answers an earlier request. The write is still in flight."),
            new("29", "At this moment, an operator removes the controller to force an election."),
            new("18.1", "Broker 2 comes back with a new session."),
            new("17.1", "Broker 2 sees that there is no controller."),
            new("17.1", "Broker 2 becomes the controller. Broker 1 still believes that it has this job."),
            new("17", "The old write arrives, and the ensemble accepts it. A replaced controller has changed which "
                + "brokers count as in sync."),
        ],
        Question = "Only broker 2 may make decisions now. Which step breaks this promise?",
        Hint = "Look at the messages that are still in flight from broker 1 to the ensemble.",
        Moral = "Each new controller raises a number in the ensemble, called the controller epoch. With the rule, a "
            + "controller's write succeeds only if this number hasn't changed. The old write would fail.",
    };

    private static Lesson ReadFirst => new("read-first-watch-later", "Read first, watch later",
        "A broker registers between the controller's read and its watch. The controller never hears of this broker.",
        "CTRL-STORE-1", "E4")
    {
        Opening = ControllerRole + "The controller has a watch on the list of brokers: the ensemble will report the "
            + "next change of this list, but only once.",
        Steps =
        [
            new("19.2", "Broker 3 is silent for too long, and drops off the list. The ensemble reports this change, "
                + "which uses up the watch."),
            new("17", "The controller reads the list, and finds brokers 1 and 2. It hasn't set a new watch yet."),
            new("18.2", "Broker 3 comes back, and joins the list. There is no watch, so the ensemble tells nobody."),
            new("17", "Now the controller sets its watch. A watch reports only later changes."),
            new("17", "The controller reads the details of the two brokers that it knows."),
            new("17", "The controller stores that broker 3 is out of sync, and has nothing left to read. Broker 3 "
                + "runs, but gets no more instructions."),
        ],
        Question = "Broker 3 is back. Which step lets the controller finish its work without knowing this?",
        Hint = "The controller has one more request in flight to the ensemble.",
        Moral = "With the rule, the controller sets the watch before it reads. Then every change is either in the "
            + "result of the read, or reported by the watch.",
    };
}
