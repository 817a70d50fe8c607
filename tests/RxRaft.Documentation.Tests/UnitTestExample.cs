using Examples.Composing;
using RxRaft.Testing;

namespace Examples;

public sealed class UnitTestExample
{
    [Fact]
    public void Transfer_moves_the_amount()
    {
        // begin-snippet: testing-without-a-cluster
        var ledger = new Ledger();

        var (accounts, left) = new Transfer("ada", "bob", 30).Apply(ledger.InitialState, ledger.CreateContext());

        Assert.Equal(70, left);
        Assert.Equal(30, Ledger.Balance.For("bob").Evaluate(accounts));
        // end-snippet
    }
}
