using RxRaft.Testing;

namespace Examples;

public sealed class UnitTestExample
{
    // begin-snippet: testing-without-a-cluster
    [Fact]
    public void Deposit_raises_the_balance()
    {
        var bank = new Bank();

        var (balances, result) = new Deposit("ada", 100).Apply(bank.InitialState, bank.CreateContext());

        Assert.Equal(100, result);
        Assert.Equal(100, Bank.Balance.For("ada").Evaluate(balances));
    }
    // end-snippet
}
