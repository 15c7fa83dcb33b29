using Bank;

namespace Cases;

public class Replayed
{
    /// <summary>Fails on purpose, and tells in which of this process's runs.</summary>
    [Fact]
    public void No_deposit_is_lost()
    {
        var runs = 0;
        CoyoteTest.Run(async () =>
        {
            runs++;
            var account = new Account();
            await Twice(() =>
            {
                for (var deposit = 0; deposit < 3; deposit++) account.DepositInTwoSteps();
            });
            Assert.True(account.Balance > 2, $"the balance is {account.Balance} in run {runs}.");
        });
    }
}
