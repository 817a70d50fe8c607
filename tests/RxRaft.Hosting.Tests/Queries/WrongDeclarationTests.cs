using System.Collections.Generic;
using System.Linq;
using RxRaft.Testing;

namespace RxRaft.Hosting.Queries;

/// <summary>A wrong filter or <c>ChangedBy</c> is repaired and reported, and a correct one is left alone.</summary>
public sealed class WrongDeclarationTests : WalletCluster
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Query_that_has_missed_a_change_is_current_after_the_wait(bool isRemote)
    {
        Start(Mode.Production);
        var live = Use(isRemote, wallets => wallets.Observe(WalletMachine.Incomplete.For(1)));
        var values = Use(isRemote, _ => Collect(live));
        Advance(0.2);
        Propose(new Move(0, 1));

        Await(Use(isRemote, _ => live.WaitUntilCurrentAsync()));

        Assert.Equal([0, 1], values);
        Assert.Contains("'incomplete' has missed a change", Assert.Single(Reports));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Filter_that_misses_a_command_is_repaired_by_one_reset(bool isRemote)
    {
        var items = StartAndSubscribe(Mode.Production, WalletMachine.IncompleteWallet, isRemote);

        Propose(new Move(0, 1));
        Advance(10);

        Assert.Equal([(ResetCause.Start, 0), (ResetCause.FilterMissed, 1)], GetResets(items));
        Assert.Contains("'incomplete-wallet' has left out the command 'move'", Assert.Single(Reports));
    }

    [Fact]
    public void Missed_command_between_two_included_ones_is_found()
    {
        var items = StartAndSubscribe(Mode.Production, WalletMachine.IncompleteWallet);

        Propose(new Pay(1), new Move(0, 1), new Pay(1));
        Advance(3);

        Assert.Equal((ResetCause.FilterMissed, 3), GetResets(items)[^1]);
    }

    [Fact]
    public void Missed_command_among_many_for_other_subscribers_is_found()
    {
        var items = StartAndSubscribe(Mode.Production, WalletMachine.IncompleteWallet);

        Propose([new Move(0, 1), .. Enumerable.Repeat(new Pay(2), 100)]);
        Advance(3);

        Assert.Equal((ResetCause.FilterMissed, 1), GetResets(items)[^1]);
    }

    [Fact]
    public void Subscriber_with_a_position_that_allows_no_reset_fails()
    {
        var position = StartAndSubscribe(Mode.Production, WalletMachine.Wallet)[^1].Position;
        var errors = new List<Exception>();
        Use(wallets => wallets.ObserveFeed(WalletMachine.IncompleteWallet.For(1), position, allowReset: false)
            .Subscribe(_ => { }, errors.Add));
        Advance(0.2);

        Propose(new Move(0, 1));
        Advance(3);

        Assert.Contains("Correct the filter", Assert.Single(errors).Message);
    }

    [Fact]
    public void Simulation_fails_at_the_command_that_a_filter_misses()
    {
        StartAndSubscribe(Mode.Simulation, WalletMachine.IncompleteWallet);

        var failure = Assert.Throws<PropertyViolationException>(() => Propose(new Move(0, 1)));

        Assert.Contains("has left out the command 'move'", failure.Message);
    }

    [Fact]
    public void Filter_that_selects_no_part_of_the_state_gets_no_reset()
    {
        var items = StartAndSubscribe(Mode.Simulation, WalletMachine.Payments);

        Propose(new Move(0, 1));
        Advance(3);

        Assert.Single(GetResets(items));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Correct_filter_gets_no_reset_from_random_commands(int seed, bool isExact)
    {
        var items = StartAndSubscribe(isExact ? Mode.Simulation : Mode.Production, WalletMachine.Wallet);
        var random = new Random(seed);

        for (var batch = 0; batch < 40; batch++)
            Propose([.. Enumerable.Range(0, random.Next(4) == 0 ? 150 : random.Next(5)).Select(_ => WalletMachine.Draw(random))]);
        Advance(3);

        Assert.Single(GetResets(items));
        Assert.Empty(Reports);
    }

    private static List<(ResetCause Cause, long Balance)> GetResets(List<FeedItem<Wallets>> items) =>
        [.. items.OfType<FeedItem<Wallets>.Reset>().Select(reset => (reset.Cause, reset.State.Get(1)))];

    private List<FeedItem<Wallets>> StartAndSubscribe(Mode mode, FeedFilter<Wallets, int> filter, bool isRemote = false)
    {
        Start(mode, failOnExceptions: mode == Mode.Simulation);
        var items = Use(isRemote, wallets => Collect(wallets.ObserveFeed(filter.For(1))));
        Advance(0.2);
        return items;
    }
}
