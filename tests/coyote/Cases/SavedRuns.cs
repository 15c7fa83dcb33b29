namespace Cases;

public class SavedRuns
{
    /// <summary>A replacement that took one step more or less would change what users' saved names mean.</summary>
    [Fact]
    public void A_seed_keeps_its_order()
    {
        var order = "";
        CoyoteTest.Run(async () =>
        {
            var (monitor, gate, semaphore, arrived) = (new object(), new Lock(), new SemaphoreSlim(1), 0);
            using var stop = new CancellationTokenSource();
            await Task.WhenAll("abc".Select(name => Task.Run(async () =>
            {
                lock (monitor)
                {
                    if (++arrived == 3) Monitor.PulseAll(monitor);
                    while (arrived < 3) Monitor.Wait(monitor);
                }
                await semaphore.WaitAsync(name == 'a' ? default : stop.Token);
                lock (gate) order += name;
                semaphore.Release();
            })));
            order += ' ';
        }, runs: 12);
        Assert.Equal("bac cba bac cab bac cab cab bac cab bac bca abc ", order);
    }
}
