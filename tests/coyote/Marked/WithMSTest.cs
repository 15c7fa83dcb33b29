using Microsoft.VisualStudio.TestTools.UnitTesting;

namespace Marked;

[TestClass]
public class WithMSTest
{
    private Counter? _counter;
    private int _sum;

    public TestContext? TestContext { get; set; }

    [TestInitialize]
    public void Initialize() => _counter = TestContext is null ? null : new(0);

    [TestCleanup]
    public void Cleanup() => Assert.AreEqual(2, _sum);

    [TestMethod]
    public async Task Explored_with_TestInitialize() => _sum = await _counter!.AddTwo();

    [TestMethod, UnderCoyote(Seconds = 600)]
    public async Task Failed_in_TestCleanup() => _sum = await _counter!.AddTwoInARace();

    [TestMethod, DataRow(2)]
    public void Not_explored_if_uncontrolled(int sum)
    {
        Counter.UsePlinq();
        _sum = sum;
    }
}
