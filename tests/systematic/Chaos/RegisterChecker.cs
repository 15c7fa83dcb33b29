using Reference.Chaos;
using static Reference.Chaos.RegisterJudge;

namespace Reference.Systematic.Chaos;

/// <summary>Tests the check for linearizability. Each test begins while two writes are in flight.</summary>
public class RegisterJudgeTests
{
    private readonly Findings _findings = new();
    private readonly RegisterJudge _judge;
    private readonly int _first, _second;

    public RegisterJudgeTests()
    {
        _judge = new(_findings);
        (_first, _second) = (_judge.BeginWrite(AnyVersion), _judge.BeginWrite(AnyVersion));
    }

    [Fact]
    public void Overlapping_writes_may_take_effect_in_any_order()
    {
        _judge.Read(version: 0, FirstValue, least: 0);
        _judge.Observe(version: 2, _first);
        _judge.Observe(version: 1, _second);
        Assert.Empty(_findings.Told);
    }

    [Fact]
    public void Two_writes_must_not_create_the_same_version()
    {
        _judge.Observe(version: 1, _first);
        _judge.Observe(version: 1, _second);
        AssertFound("another value");
    }

    [Fact]
    public void A_write_must_not_take_effect_twice()
    {
        _judge.Observe(version: 1, _first);
        _judge.Observe(version: 2, _first);
        AssertFound("has this value, too");
    }

    [Fact]
    public void A_write_must_not_take_effect_before_it_began()
    {
        _judge.Observe(version: 2, _first);
        _judge.Observe(version: 1, _judge.BeginWrite(AnyVersion));
        AssertFound("existed before the write began");
    }

    [Fact]
    public void A_conditional_write_must_replace_the_expected_version()
    {
        _judge.Observe(version: 2, _judge.BeginWrite(expected: 0));
        AssertFound("only allowed to replace version 0");
    }

    [Fact]
    public void A_refused_write_must_not_be_visible()
    {
        _judge.Read(version: 1, _first, least: 0);
        _judge.Refuse(_first);
        AssertFound("was refused");
    }

    [Fact]
    public void A_read_after_a_sync_must_not_be_stale()
    {
        _judge.Observe(version: 1, _first);
        _judge.Read(version: 0, FirstValue, least: _judge.Newest);
        AssertFound("earlier responses imply version 1");
    }

    private void AssertFound(string words) => Assert.Contains(words, Assert.Single(_findings.Told));
}
