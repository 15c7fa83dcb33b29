using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Worlds.Running;
using Reference.Worlds.Stories;

namespace Reference.Systematic.Playground;

/// <summary>Tests the clusters that run by themselves on the web page, and the course that uses them.</summary>
public class RecordingTests
{
    private static readonly Deed[] Clicks =
    [
        Deed.Write, Deed.Kill, Deed.Restart, Deed.Restart, Deed.CutOff, Deed.Heal, Deed.Drop, Deed.Delay, Deed.CutLink,
        Deed.MendLink, Deed.SwitchElection,
    ];

    public static TheoryData<string> Worlds =>
    [
        Recording.Zab, Recording.Partition, Recording.Group, Recording.TwoGroups, Recording.Sessions,
        Recording.Transactions, Recording.FiveServers,
    ];

    public static TheoryData<string> Chapters => [.. Course.All.Select(chapter => chapter.Name)];

    [Theory, InlineData(Recording.Zab), InlineData(Recording.Partition)]
    public void Whenever_the_leader_is_killed_another_write_is_committed_within_five_seconds(string world)
    {
        for (var atMs = 4000; atMs < 7000; atMs += 250)
        {
            var cluster = new Recording(world);
            for (var round = 0; round < 3; round++)
            {
                cluster.RunUntil(atMs + round * 15_000);
                var leader = cluster.Draw().Nodes.Index().Single(node => node.Item.Role == NodeRole.Leader).Index + 1;
                Assert.True(cluster.Do(Deed.Kill.At(leader)));
                AssertCommitsWithin(cluster, 4800);
                Assert.True(cluster.Do(Deed.Restart.At(leader)));
            }
        }
    }

    [Theory, MemberData(nameof(Worlds)), Trait("Tier", "Full")]
    public void After_an_hour_of_clicks_a_cluster_is_as_small_as_before_and_recovers(string world)
    {
        var (cluster, draws) = (new Recording(world), new Draws(1));
        for (var minutes = 0; minutes < 60; minutes += 2)
        {
            Click(cluster, ref draws, cluster.NowMs + 95_000);
            Assert.InRange(cluster.Marks.Count, 1, world == Recording.FiveServers ? 800 : 400);
            Assert.InRange(cluster.Recent().Dump().Length, 1, 8000);

            cluster.Do(Deed.Heal.At());
            for (var node = 1; node <= 5; node++) cluster.Do(Deed.Restart.At(node));
            cluster.RunUntil(cluster.NowMs + 20_000);
            Assert.DoesNotContain(cluster.Draw().Nodes, node => node.IsInIsr is false || node.SessionLeft is 0);
            if (world != Recording.Sessions) AssertCommitsWithin(cluster, 5000);
            Assert.Null(cluster.Broken);
        }
    }

    [Theory, MemberData(nameof(Worlds))]
    public void The_past_and_the_recent_steps_repeat_a_run_and_it_can_go_on_from_any_of_them(string world)
    {
        var (mine, yours, draws) = (new Recording(world), new Recording(world), new Draws(2));
        Click(mine, ref draws, 90_000);
        var recent = mine.Recent();

        Assert.All(Recording.ReadPast(mine.Past).Moves, move => Assert.True(yours.Replay(move)));
        yours.ForgetRecent();
        var (last, differsAt) = Address.Of(world, "", recent).Replay(yours.Recent());

        Assert.Null(differsAt);
        Assert.Equal(recent.Dump(), last.Dump());
        Assert.Equal(recent.Path()[60].Dump(), yours.From(last.Path()[60]).Recent().Dump());
        Assert.All(last.Path()[1..], PlayingTests.AssertDrawable);
    }

    [Theory, InlineData(1, "leader timeout"), InlineData(3, "link timeout")]
    public void A_server_that_is_cut_off_gives_up_its_role_when_its_bar_is_empty(int node, string name)
    {
        var recording = new Recording(Recording.Zab);
        recording.RunUntil(6000);
        recording.Do(Deed.CutOff.At(node));
        List<double> left = [];
        while (recording.NowMs < 20_000 && recording.Draw().Nodes[node - 1].Timeout is { } bar && bar.Name == name)
        {
            left.Add(bar.Left);
            recording.RunUntil(recording.NowMs + 20);
        }

        Assert.InRange(left.Max(), 0.4, 1);
        Assert.InRange(left[^1], 0, 0.01);
        Assert.Equal("next vote", recording.Draw().Nodes[node - 1].Timeout?.Name);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void Two_servers_elect_a_leader_whenever_their_candidate_is_cut_off()
    {
        for (var atMs = 0; atMs < 2000; atMs += 20)
        {
            var cluster = new Recording(Recording.Zab);
            cluster.RunUntil(atMs);
            Assert.True(cluster.Do(Deed.CutOff.At(3)));

            cluster.RunUntil(atMs + 12_000);

            AssertCommitsWithin(cluster, 5000);
        }
    }

    [Fact]
    public void The_past_of_an_hour_without_clicks_is_one_short_word()
    {
        var cluster = new Recording(Recording.Zab);
        cluster.RunUntil(3_600_000);
        Assert.Matches(@"^0x\d{5}$", cluster.Past);
    }

    [Theory, InlineData("0x"), InlineData("0x-1"), InlineData("x3"), InlineData("0x99999999999"), InlineData("a")]
    public void A_malformed_past_is_refused(string past) =>
        Assert.Throws<InvalidDataException>(() => Recording.ReadPast(past));

    [Theory, MemberData(nameof(Chapters))]
    public void A_story_of_the_course_plays_the_same_at_any_pace_and_leads_to_a_failure(string name)
    {
        var chapter = Course.All.Single(chapter => chapter.Name == name);
        var played = chapter.After(0);
        for (var scene = 1; scene < chapter.Scenes.Length; scene++)
        {
            while (played.NowMs < chapter.EndMs(scene))
                chapter.Play(played, Math.Min(played.NowMs + 17, chapter.EndMs(scene)));
            Assert.Equal(chapter.After(scene).Recent().Dump(), played.Recent().Dump());
        }

        Assert.All(played.Recent().Path()[1..], PlayingTests.AssertDrawable);
        Assert.Contains(Lessons.All, lesson => lesson.Name == chapter.Failure);
    }

    [Theory, InlineData("quorum"), InlineData("epoch"), InlineData("ISR"), InlineData("high watermark")]
    [InlineData("transaction")]
    public void The_course_introduces_a_word_before_it_uses_it_and_asks_for_it(string word)
    {
        var first = Course.All.SelectMany(chapter => chapter.Scenes).First(scene => scene.Text.Contains(word));

        Assert.Contains($"*{word}*", first.Text);
        Assert.Contains(word, Course.All.Single(chapter => chapter.Words.Contains(word)).Question);
    }

    [Fact]
    public void The_course_shows_a_stale_server_a_fenced_leader_and_only_committed_records()
    {
        Assert.Equal([false, true, true], At("*stale read*").Select(node => node.Disk.Any(b => b.Text == "1.4")));
        Assert.Equal(2, At("still thinks that it leads").Count(node => node.Role == NodeRole.Leader));
        Assert.Single(At("below min.insync.replicas"), node => node.IsInIsr is true);
        Assert.Empty(At("*last stable offset*")[^1].Memory);
        Assert.Equal(["A1", "A2"], At("skips B1")[^1].Memory.Select(block => block.Text));
    }

    [Fact]
    public void The_course_shows_that_only_a_classic_group_stops_and_that_revocation_comes_before_assignment()
    {
        Assert.Equal(["", "", "P0 P1 P2 P3", ""], Owned("on the left nobody may"));
        Assert.Equal(["P0 P1", "P2 P3", "P0 P1 P2 P3", ""], Owned("not while member 3 has them"));
        Assert.Equal(["P0 P1", "P2 P3", "P0 P1", ""], Owned("in the middle of the change"));
        Assert.Equal(["P0 P1", "P2 P3", "P0 P1", "P2 P3"], Owned("never have two readers"));

        static IEnumerable<string> Owned(string words) => At(words).Where(node => node.Role != NodeRole.Leader)
            .Select(node => string.Join(' ', node.Memory.Select(block => block.Text)));
    }

    [Fact]
    public void A_step_of_the_course_has_at_most_one_new_word() =>
        Assert.All(Course.All.SelectMany(chapter => chapter.Scenes),
            scene => Assert.InRange(scene.Text.Count('*'), 0, 2));

    private static NodePicture[] At(string words) => [.. Course.All.SelectMany(chapter => chapter.Scenes.Index()
        .Where(scene => scene.Item.Text.Contains(words)).Select(scene => chapter.After(scene.Index)))
        .Single().Draw().Nodes];

    internal static void Click(Recording cluster, ref Draws draws, long untilMs)
    {
        while (cluster.NowMs < untilMs)
        {
            cluster.RunUntil(cluster.NowMs + draws.Below(1500));
            cluster.Do(Clicks[draws.Below(Clicks.Length)].At(1 + draws.Below(5)) with { Other = draws.Below(5) });
        }
    }

    private static void AssertCommitsWithin(Recording cluster, int ms)
    {
        var sinceMs = cluster.NowMs;
        cluster.RunUntil(sinceMs + ms);
        Assert.Contains(cluster.Marks, mark => mark.Kind == MarkKind.Commit && mark.AtMs > sinceMs);
    }
}
