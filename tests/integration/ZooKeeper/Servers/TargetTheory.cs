using Xunit.Abstractions;
using Xunit.Sdk;

namespace Reference.Integration.ZooKeeper.Servers;

/// <summary>Marks a theory whose case for Apache ZooKeeper belongs to the full tier, because it needs Java. A trait on
/// the method would take the case for our own ensemble out of the quick tier too.</summary>
[XunitTestCaseDiscoverer("Reference.Integration.ZooKeeper.Servers.TargetDiscoverer", "Reference.Integration")]
internal sealed class TargetTheoryAttribute : TheoryAttribute
{
    public TargetTheoryAttribute() => Timeout = Targets.LimitMs;
}

public sealed class TargetDiscoverer(IMessageSink messages) : TheoryDiscoverer(messages)
{
    public override IEnumerable<IXunitTestCase> Discover(
        ITestFrameworkDiscoveryOptions options, ITestMethod method, IAttributeInfo theory)
    {
        foreach (var test in base.Discover(options, method, theory))
        {
            if (test.TestMethodArguments is [nameof(ApacheZooKeeper)]) test.Traits.TryAdd("Tier", ["Full"]);
            yield return test;
        }
    }
}
