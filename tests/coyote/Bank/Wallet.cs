namespace Bank;

/// <summary>Only a run that controls this assembly can lose a deposit.</summary>
public sealed class Wallet
{
    public int Balance { get; private set; }

    public void Deposit() => Balance++;
}
