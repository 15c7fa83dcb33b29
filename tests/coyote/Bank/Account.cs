namespace Bank;

public sealed class Account
{
    private readonly Lock _lock = new();

    public int Balance { get; private set; }

    public void Deposit()
    {
        lock (_lock) Balance++;
    }

    public void DepositInTwoSteps()
    {
        int seen;
        lock (_lock) seen = Balance;
        lock (_lock) Balance = seen + 1;
    }
}
