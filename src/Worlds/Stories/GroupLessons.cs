namespace Reference.Worlds.Stories;

/// <summary>The tutorials about consumer groups.</summary>
public static class GroupLessons
{
    public static ImmutableArray<Lesson> All { get; } =
    [
        new("alive-but-not-working", "Alive, but not working",
            "A member of a consumer group sends heartbeats, but never asks for records. The member keeps its "
            + "partition, so nobody reads that partition.",
            "GROUP-MEMBER-3", "E6")
        {
            Opening = "Two programs want to share a stream of records that is split into two partitions. They become "
                + "members of a group. The group's coordinator, C, makes sure that each partition has one reader.",
            Steps =
            [
                new("3", "Member 1 polls, which means that it asks for records. With its first poll it joins the "
                    + "group, and gets both partitions."),
                new("3.1", "Member 2 wants to join too. The group must divide its partitions again, which is called "
                    + "a rebalance."),
                new("6.2.0.1", "Every second, member 1 sends a heartbeat to show that it is alive. This time, the "
                    + "coordinator replies that member 1 must join again."),
                new("3", "Member 1 polls, and joins again. Now each member owns one partition."),
                new("6.2.0.5", "Member 1 hangs while it handles a record, but a background thread still sends "
                    + "heartbeats. So its session, shown as a ring, stays full."),
                new("3.1", "A member must poll at least every 6 seconds. Member 2 polls just in time."),
                new("6.2.0.1", "Member 1 has now used up its 6 seconds. The coordinator sees only heartbeats, so both "
                    + "members look healthy."),
                new("6.2.0.1", "Member 1 has missed its limit, but sends another heartbeat instead of leaving. Member "
                    + "2 can't take over, so nobody reads partition 0."),
            ],
            Question = "Which step leaves partition 0 with a member that looks alive, but has missed its time limit?",
            Hint = "The coordinator would notice a crash, because the heartbeats would end. Keep member 1 running, "
                + "and don't let it poll.",
            Moral = "A heartbeat shows that a process runs, but not that it makes progress. With the rule, a member "
                + "that hasn't polled in time leaves its group, and another member takes over its partitions.",
        },
        new("refused-for-no-reason", "Refused for no reason",
            "A member commits an offset while its epoch rises. The coordinator refuses it, although the partition "
            + "has never moved.",
            "GROUP-CONSUMER-10", "E31")
        {
            Opening = "Two members will share two partitions with the consumer protocol. Each commit names the "
                + "member's epoch, so that the coordinator, C, can refuse one from a former owner.",
            Steps =
            [
                new("0", "Member 1 asks to join. The coordinator answers only when it has stored the change."),
                new("2.2", "Member 1 gets both partitions, in epoch 1."),
                new("0.1", "Member 2 asks to join, so the group moves on to epoch 2."),
                new("2.2", "Member 2 gets nothing yet, because member 1 still has everything."),
                new("0", "Member 1 sends its next heartbeat."),
                new("2.2", "It is told to keep only P0, and stays in epoch 1 until it has given up P1."),
                new("1", "Member 1 gives up P1. It reads on in P0, and sends a commit for it, which is slow."),
                new("0", "A heartbeat overtakes the commit, and takes member 1 into epoch 2. The commit still names "
                    + "epoch 1, so the coordinator refuses it."),
            ],
            Question = "Which step makes the commit of member 1 look outdated?",
            Hint = "The commit names epoch 1. A member enters the next epoch when it reports what it has given up.",
            Moral = "A refused commit makes a transaction abort. With the rule, the coordinator remembers since which "
                + "epoch a member has had each partition, and accepts any epoch from then on.",
        },
    ];
}
