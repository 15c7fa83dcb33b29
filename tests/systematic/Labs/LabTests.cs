using Reference.Labs;
using Reference.Labs.Judging;
using Reference.Zab;

namespace Reference.Systematic.Labs;

public sealed class LabTests
{
    public static TheoryData<string> Names => [.. Handout.All.Select(lab => lab.Name)];

    [Theory, MemberData(nameof(Names))]
    public void A_lab_fails_as_it_is_handed_out_and_its_task_names_all_that_is_missing(string lab)
    {
        var (handout, type) = (Handout.Find(lab)!, Type.GetType($"My{lab}", throwOnError: true, ignoreCase: true)!);

        Assert.Contains("►", Lab.Grade((ISolution)Activator.CreateInstance(type)!).Drawing);
        Assert.Contains($"class {type.Name} ", handout.Files("1.0.0", null)[0].Text);
        Assert.All(type.GetInterfaces().SelectMany(part => part.GetMethods()),
            method => Assert.Contains($"`{method.Name.Replace("get_", "")}`", handout.Task));
        Assert.StartsWith("Hint 4 of 4", handout.Hint(4));
    }

    [Theory, MemberData(nameof(Names)), Trait("Tier", "Nightly")]
    public void Two_different_solutions_pass(string lab) => Assert.All(["ours", "other"], variant =>
    {
        var grade = Lab.Grade(Solution(lab, variant));
        Assert.True(grade.Outcome == Outcome.Passed, grade.ToText(lab));
        Assert.All(grade.Checks, check => Assert.True(check.IsExhaustive || check.Runs > 0));
    });

    [Theory, Trait("Tier", "Nightly")]
    [InlineData("vote", "unsafe", "A1 A3 A4 A5 B10 two"), InlineData("vote", "stuck", "all ties")]
    [InlineData("commit", "unsafe", "C1 C3 C4 C17 two connected"), InlineData("commit", "stuck", "all slowest four")]
    [InlineData("sync", "unsafe", "A9 B1 B2 B3 B4 B5 B12 C2 half counter")]
    [InlineData("sync", "stuck", "B13 late all"), InlineData("sync", "unproved", "last")]
    [InlineData("watermark", "unsafe", "D5 D6 D7 D9 D10 D11 D12 majority")]
    [InlineData("watermark", "stuck", "all unread closed")]
    [InlineData("truncation", "unsafe", "D1 D2 D3 once"), InlineData("truncation", "stuck", "forever")]
    [InlineData("heartbeats", "unsafe", "C5 C6 two connected half linked")]
    [InlineData("heartbeats", "stuck", "hasty patient lazy all tight four")]
    public void A_mistake_is_drawn_without_our_solution(string lab, string verdict, string variants) =>
        Assert.All(variants.Split(' '), variant =>
        {
            var text = Lab.Grade(Solution(lab, variant)).ToText(lab);
            Assert.Matches($@"(?s)►.*BROKEN.*FAILED {lab} \({verdict}\)", text);
            Assert.DoesNotMatch(@"correct|\(bug\)", text);
            Assert.DoesNotMatch(@"[^\r\n]{121}", text);
        });

    [Theory]
    [InlineData("commit", "C3", @"PROPOSE 1.1.*\n.*► Acknowledge\(1.1, 0.0\)(?s:.*)ACK 1.1 ─.*\n.*► CommitPoint")]
    [InlineData("commit", "C3", @"LEADS.*\n.*handshake of servers 1 and [23], up to ACKNEWLEADER.*\n.*ESTABLISHED")]
    [InlineData("watermark", "D10", @"write A.*\n.*► HighWatermark(?s:.*)► MayAcknowledge(?s:.*)A is saved")]
    public void An_answer_is_drawn_between_its_cause_and_its_effects_and_the_handshake_is_folded(
        string lab, string variant, string rows) => Assert.Matches(rows, Lab.Grade(Solution(lab, variant)).Drawing);

    [Fact]
    public void A_call_that_misbehaves_is_named()
    {
        var calls = 0u;
        Assert.Matches(@"\(exception\): CommitPoint\(.*\) threw TimeoutException: oops\n.* at .*LabTests",
            Verdict(new Commits(() => throw new TimeoutException("oops"))));
        Assert.Matches(@"\(invalid\): CommitPoint\(.*\) returned 7.7", Verdict(new Commits(() => Zxid.Of(7, 7))));
        Assert.Matches(@"\(impure\): CommitPoint\(.*, and later", Verdict(new Commits(() => new(-++calls))));
        Assert.Matches(@"\(impure\).* Gambler.Acknowledge uses Random.Shared", Verdict(new Gambler()));

        static string Verdict(ISolution solution) => Lab.Grade(solution).ToText("commit");
    }

    private static ISolution Solution(string lab, string variant) => lab switch
    {
        "vote" => new Voter(variant),
        "commit" => new Committer(variant),
        "sync" => new Synchronizer(variant),
        "watermark" => new Marker(variant),
        "truncation" => new Truncator(variant),
        _ => new Pinger(variant),
    };

    private class Commits(Func<Zxid> point) : ICommit
    {
        public virtual Zxid Acknowledge(Zxid received, Zxid onDisk) => onDisk;

        public Zxid CommitPoint(Proposals leader) => point();

        public IEnumerable<Zxid> Apply(IReadOnlyList<Zxid> log, Zxid applied, Zxid committed) => [];
    }

    private sealed class Gambler() : Commits(() => Zxid.Zero)
    {
        public override Zxid Acknowledge(Zxid received, Zxid onDisk) => Random.Shared.Next() == 0 ? received : onDisk;
    }
}
