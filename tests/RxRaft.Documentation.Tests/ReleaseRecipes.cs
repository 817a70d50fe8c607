using System.Collections.Immutable;
using RxRaft;

// The ledger of the README is the first release.
namespace Examples.Releases.Second
{
    // begin-snippet: upgrades-second-release
    public sealed record Accounts(ImmutableDictionary<string, int> Balances, [FeatureLevel(Added = 2)] int Fees = 0);

    [RaftCommand("transfer")]
    public sealed record Transfer(string From, string To, int Amount) : ICommand<Accounts, int>
    {
        public (Accounts, int) Apply(Accounts accounts, ApplyContext context)
        {
            var fee = context.FeatureLevel >= 2 ? 1 : 0;        // old commands keep the old rule
            var balances = accounts.Balances.SetItem(From, accounts.Balances[From] - Amount - fee);
            balances = balances.SetItem(To, balances.GetValueOrDefault(To) + Amount);
            return (new(balances, accounts.Fees + fee), balances[From]);
        }
    }
    // end-snippet

    public sealed class Ledger : RaftStateMachine<Accounts>
    {
        public override Accounts InitialState => new(ImmutableDictionary<string, int>.Empty.Add("ada", 100).Add("bob", 0));
    }
}

namespace Examples.Releases.Third
{
    // begin-snippet: upgrades-remove
    public sealed record Accounts(
        ImmutableDictionary<string, int> Balances,
        [FeatureLevel(Added = 2, Removed = 3)] int Fees = 0,
        [FeatureLevel(Added = 3)] long TotalFees = 0);

    public sealed class Ledger : RaftStateMachine<Accounts>
    {
        public override Accounts InitialState => new(ImmutableDictionary<string, int>.Empty.Add("ada", 100).Add("bob", 0));

        public override Accounts UpgradeState(Accounts accounts, int featureLevel) =>
            featureLevel == 3 ? accounts with { Fees = 0, TotalFees = accounts.Fees } : accounts;
    }
    // end-snippet

    [RaftCommand("transfer")]
    public sealed record Transfer(string From, string To, int Amount) : ICommand<Accounts, int>
    {
        public (Accounts, int) Apply(Accounts accounts, ApplyContext context)
        {
            var fee = context.FeatureLevel >= 2 ? 1 : 0;
            var balances = accounts.Balances.SetItem(From, accounts.Balances[From] - Amount - fee);
            balances = balances.SetItem(To, balances.GetValueOrDefault(To) + Amount);
            var next = context.FeatureLevel >= 3
                ? accounts with { Balances = balances, TotalFees = accounts.TotalFees + fee }
                : accounts with { Balances = balances, Fees = accounts.Fees + fee };
            return (next, balances[From]);
        }
    }
}
