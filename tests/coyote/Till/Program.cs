var wallet = new Bank.Wallet();
wallet.Deposit();
var isRewritten = typeof(Bank.Wallet).Assembly.GetReferencedAssemblies().Any(it => it.Name == "Reference.Coyote");
Console.WriteLine($"The balance is {wallet.Balance}, and Bank is {(isRewritten ? "rewritten" : "original")}.");
