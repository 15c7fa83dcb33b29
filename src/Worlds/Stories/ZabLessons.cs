namespace Reference.Worlds.Stories;

/// <summary>The tutorials about ZAB, the protocol by which the servers of an ensemble agree on writes.</summary>
public static class ZabLessons
{
    public static ImmutableArray<Lesson> All { get; } =
        [HalfIsNotAMajority, OnlyInMemory, TheMissingFirstStep, TheWinnerThatCannotWrite, TwoMajorities];

    private static Lesson HalfIsNotAMajority => new("half-is-not-a-majority", "Half is not a majority",
        "Four servers split into two halves. Each half chooses its own leader.", "ZAB-QUORUM-1", "A1")
    {
        Opening = "A cut in the network separates servers 1 and 2 from servers 3 and 4. A leader needs a quorum, more "
            + "than half of the servers, so neither side should get one. But these servers think that half is enough.",
        CutAfter = 2,
        Steps =
        [
            new("7", "Server 1 starts. It knows of no leader, and can't elect one alone."),
            new("7.1", "Server 2 starts, and has no link to another server yet."),
            new("2.0.1", "Servers 1 and 2 connect. Now they can vote."),
            new("0.0.1.1", "Both vote for server 2, which takes two votes for a majority. "
                + "Its time as leader gets a number: epoch 1."),
            new("7.2", "Server 3 starts beyond the cut, so it can't reach servers 1 and 2."),
            new("7.3", "Server 4 starts on the same side of the cut as server 3."),
            new("2.2.3", "Servers 3 and 4 connect. Neither of them knows that there is already a leader."),
            new("0.2.3.1", "Two votes are enough again, so server 4 also leads epoch 1. "
                + "The two halves can now accept changes that contradict each other."),
        ],
        Question = "Server 2 leads epoch 1. Which step gives this epoch a second leader?",
        Hint = "Keep the two halves apart, and let servers 3 and 4 finish their whole election.",
        Moral = "This is called split brain. With the rule, a leader needs more than half of all servers. Any two such "
            + "groups share a server, and this server supports only one leader in each epoch.",
    };

    private static Lesson OnlyInMemory => new("only-in-memory", "Only in memory",
        "Two followers say “saved” before their data is on disk. One power loss then destroys a committed write.",
        "ZAB-SYNC-9", "B2")
    {
        Opening = "Three servers keep copies of the same data. A change to the data is called a write. "
            + "When two servers have saved a write on disk, it is committed: it must never be lost.",
        Steps =
        [
            new("11", "Server 1 is elected as leader. Before it can work, one other server must follow it."),
            new("12.2", "Server 3 asks to follow server 1. Each leader's term has a number, and this one is epoch 1."),
            new("0.2.0.2", "Server 3 promises to ignore all leaders that came before epoch 1."),
            new("1.0.0.1", "Server 1 writes epoch 1 to disk. Only the data below the line survives a power loss."),
            new("0.2", "NEWLEADER means “save all that I sent you”, and ACK means “saved”. "
                + "Server 3 sends ACK too early: epoch 1 is only in its memory."),
            new("1.2.0.1", "Server 3 writes epoch 1 to disk. This time, the early ACK did no harm."),
            new("3", "A client asks for a change, which becomes write 1.1. "
                + "Server 1 sends it to server 3, but this message is slow."),
            new("1.0.0.1", "Server 1 writes 1.1 to disk. It needs a copy on a second disk before it may commit 1.1."),
            new("12.1", "Server 2 is late. Only now does it ask to follow server 1."),
            new("0.1.0.2", "Server 2 also promises to ignore earlier leaders. Server 1 sends it the data it missed."),
            new("0.1", "Write 1.1 reaches server 2. So far, it is only in this server's memory."),
            new("0.1", "Server 2 also says “saved” too early. "
                + "Server 1 counts two copies and commits 1.1, but only one copy is on a disk."),
            new("6.1.4", "Server 2 loses power. Its copy of 1.1 was only in memory, and is gone."),
            new("7.1", "Server 2 starts again. It doesn't know that 1.1 ever existed."),
            new("11.2", "Server 3 gives up on the slow server 1 before 1.1 arrives. "
                + "Two votes are enough, so servers 2 and 3 elect server 3."),
            new("12.1.2", "Server 2 asks to follow server 3, whose term is epoch 2."),
            new("0.1.2.2", "Server 3 checks whether server 2 has newer data. "
                + "This check should rescue 1.1, but server 2 has forgotten it."),
            new("1.2.0.1", "Server 3 writes epoch 2 to disk. It needs one ACK before it can work."),
            new("0.1.2", "Server 3 leads without 1.1, and all servers must now match its data. "
                + "The client's change was committed, but it is lost."),
        ],
        Question = "Only server 1 still has write 1.1. Which step lets server 3 lead without it?",
        Hint = "Server 3 waits for an ACK from server 2. Which message makes a follower send this ACK?",
        Moral = "With the rule, a follower sends ACK only when its data is on disk. A committed write is then on "
            + "two of the three disks. So any two servers that elect a leader have at least one copy of it.",
    };

    private static Lesson TheMissingFirstStep => new("the-missing-first-step", "The missing first step",
        "One server applies write 1.2, but never 1.1.", "ZAB-BCAST-7", "C1")
    {
        Opening = "Three servers keep copies of the same data. A change to the data is called a write. The "
            + "copies stay equal if every server applies every write. But when these servers must apply several "
            + "writes at once, they apply only the last one.",
        Steps =
        [
            new("11", "Server 1 is elected as leader. It will decide the order of all writes."),
            new("12.1", "Server 2 asks to follow server 1. Server 3 is late."),
            new("0.0.1.1", "Two of three servers are enough, so server 1 begins its term as leader: epoch 1."),
            new("3", "A client asks for a change, such as “open an account”. This becomes write 1.1."),
            new("0.0.1.1", "Two servers save 1.1 on disk, so it is final, or committed. Both apply it to their data."),
            new("3", "The client asks for another change, such as “pay into the account”. This is write 1.2."),
            new("0.0.1.1", "Servers 1 and 2 save and apply 1.2. With one write at a time, nothing goes wrong."),
            new("12.2", "Now server 3 asks to follow server 1. It has missed both writes."),
            new("0.2.0.2", "Server 3 reports that it has no writes. Server 1 sends it both."),
            new("0.2", "Write 1.1 arrives. Server 3 may apply it only after it hears that 1.1 is committed."),
            new("0.2", "Write 1.2 arrives, and must also wait."),
            new("0.2", "The message NEWLEADER asks server 3 to save all that it has received."),
            new("1.2.0.3", "Server 3 saves both writes. "
                + "The leader responds with UPTODATE, which says that both are committed."),
            new("0.2", "Server 3 skips 1.1, and applies only 1.2. It pays into an account that it has never opened."),
        ],
        Question = "All three disks are equal. Which step still makes the data of one server different?",
        Hint = "Look for a message that lets a server apply two writes at once.",
        Moral = "With the rule, a server applies every committed write, in order. "
            + "It makes no difference whether the server hears of them one by one, or all at once.",
    };

    private static Lesson TheWinnerThatCannotWrite => new("the-winner-that-cannot-write", "The winner that can't write",
        "One disk hangs. Its server wins every election, and stops the two healthy ones.", "ZAB-STALL-1", "C19")
    {
        Opening = "Server 2 leads, and a client writes in every tick of the clock. Two of the three servers are a "
            + "quorum, so one sick server should do no harm.",
        Steps =
        [
            new("1.2", "The disk of server 3 hangs. The server still answers every message, so nobody notices."),
            new("2.1", "The leader is restarted, so there is an election. All have the same data, and then the "
                + "highest number wins: server 3."),
            new("0", "A new leader must write its epoch to disk before it can work. That write is now overdue."),
            new("0", "Servers 1 and 2 are healthy, but they wait for their leader."),
            new("0", "They can't tell a disk that hangs from one that is slow."),
            new("0.0.0.1", "At last all three give up, and vote again. Nothing has changed, so all vote for server 3."),
            new("0", "Server 3 wins again. Its disk still hangs, and the waiting begins anew."),
            new("0", "Had server 3 crashed, the others would have taken over within a tick."),
            new("0", "A server that is half dead does more harm than a dead one."),
            new("0.0.0.1", "And so it goes on. The healthy majority has committed nothing for eight ticks."),
        ],
        AnswerStep = 2,
        Question = "The ensemble works well beside a disk that hangs. Which event puts an end to that?",
        Hint = "A follower that can't write is only missed. What could make it more than a follower?",
        Moral = "With the rule, a server whose write is overdue gives way, and stands for no election until its disk "
            + "works. Only the server itself can know, so it is the one that must step aside.",
    };

    private static Lesson TwoMajorities => new("two-majorities", "Two majorities",
        "An ensemble grows from one server to three. The first server forgets that, and goes on alone.",
        "ZAB-RECONF-2", "R1")
    {
        Opening = "Server 1 is the only voter, so it is a majority by itself. Servers 2 and 3 have copied its data, "
            + "and wait to be added. The braces on each disk show whom that server takes for the voters.",
        Steps =
        [
            new("3.0.0.1", "An operator asks for three voters. This change is a write like any other: 1.1."),
            new("0.1", "Server 2 gets the change. Server 1 has begun to save it, but its disk is slow."),
            new("1.1.0.1", "Server 2 saves the change."),
            new("0.2", "Server 3 gets it too."),
            new("1.2.0.1", "Two of the three new voters have saved it. For this leader that is enough, so it sends "
                + "write 1.2, which ends the change."),
            new("0.1", "Server 2 gets the end of the change."),
            new("1.1.0.1", "Server 2 saves it. The disk of server 1 still knows nothing."),
            new("0.2", "Server 3 gets the end of the change."),
            new("1.2.0.1", "Both writes are committed. The operator hears that the ensemble has three voters."),
            new("6.0.4", "Server 1 loses power, and with it the change."),
            new("7", "Server 1 starts. By its disk it is the only voter, so it elects itself."),
            new("1.0.0.1", "It asks nobody, because it needs nobody."),
            new("1.0.0.1", "Server 1 leads without the committed writes. Servers 2 and 3 can elect a second leader."),
        ],
        AnswerStep = 10,
        Question = "The change is committed. Which event can split this ensemble in two?",
        Hint = "One disk still names the old voters. What if only that disk were left of its server?",
        Moral = "With the rule, a change needs a majority of the old voters as well as of the new. So whoever still "
            + "counts the old voters must ask one that knows better.",
    };
}
