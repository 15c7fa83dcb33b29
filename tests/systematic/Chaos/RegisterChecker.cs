using Reference.Chaos;
using static Reference.Chaos.RegisterChecker;

namespace Reference.Systematic.Chaos;

/// <summary>Tests the check for linearizability. Each test begins while two writes are in flight.</summary>
public class RegisterCheckerTests
{
    private readonly Findings _findings = new();
    private readonly RegisterChecker _checker;
    private readonly int _first, _second;

    public RegisterCheckerTests()
    {
        _checker = new(_findings);
        (_first, _second) = (_checker.BeginWrite(AnyVersion), _checker.BeginWrite(AnyVersion));
    }

    [Fact]
    public void Overlapping_writes_may_take_effect_in_any_order()
    {
        _checker.Read(version: 0, FirstValue, minimum: 0);
        _checker.Observe(version: 2, _first);
        _checker.Observe(version: 1, _second);
        Assert.Empty(_findings.Descriptions);
    }

    [Fact]
    public void Two_writes_must_not_create_the_same_version()
    {
        _checker.Observe(version: 1, _first);
        _checker.Observe(version: 1, _second);
        AssertFound("another value");
    }

    [Fact]
    public void A_write_must_not_take_effect_twice()
    {
        _checker.Observe(version: 1, _first);
        _checker.Observe(version: 2, _first);
        AssertFound("has this value, too");
    }

    [Fact]
    public void A_write_must_not_take_effect_before_it_began()
    {
        _checker.Observe(version: 2, _first);
        _checker.Observe(version: 1, _checker.BeginWrite(AnyVersion));
        AssertFound("existed before the write began");
    }

    [Fact]
    public void A_conditional_write_must_replace_the_expected_version()
    {
        _checker.Observe(version: 2, _checker.BeginWrite(expected: 0));
        AssertFound("only allowed to replace version 0");
    }

    [Fact]
    public void A_refused_write_must_not_be_visible()
    {
        _checker.Read(version: 1, _first, minimum: 0);
        _checker.Refuse(_first);
        AssertFound("was refused");
    }

    [Fact]
    public void A_read_after_a_sync_must_not_be_stale()
    {
        _checker.Observe(version: 1, _first);
        _checker.Read(version: 0, FirstValue, minimum: _checker.Newest);
        AssertFound("earlier responses imply version 1");
    }

    private void AssertFound(string text) => Assert.Contains(text, Assert.Single(_findings.Descriptions));
}
