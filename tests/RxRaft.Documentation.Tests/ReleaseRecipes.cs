using System.Collections.Immutable;
using System.Text.Json;
using RxRaft;

namespace Examples.Releases
{
    public sealed class ReleaseRecipes
    {
        [Fact]
        public void Attributes_give_the_highest_level()
        {
            Assert.Equal(2, new Adding.Shop().MaxFeatureLevel);
            Assert.Equal((2, 2), (new Removing.Shop().MaxFeatureLevel, new Removing.Shop().MinClientFeatureLevel));
        }

        [Fact]
        public void Removed_member_is_converted() =>
            Assert.Equal(1.50m, new Removing.Shop().UpgradeState(new(Cents: 150), featureLevel: 2).Amount);

        [Fact]
        public void Old_commands_keep_the_old_rule()
        {
            Assert.False(new Ruling.Place(500).Apply(new(0), new() { FeatureLevel = 1 }).Item2);
            Assert.True(new Ruling.Place(500).Apply(new(0), new() { FeatureLevel = 2 }).Item2);
        }

        [Fact]
        public void Stored_name_does_not_reach_an_HTTP_API() =>
            Assert.Equal("""{"total":5}""", JsonSerializer.Serialize(new Renaming.Order(5), JsonSerializerOptions.Web));
    }
}

namespace Examples.Releases.Adding
{
    // begin-snippet: upgrades-add
    public enum Status { Open, [FeatureLevel(Added = 2)] OnHold, Paid }

    public sealed record Order(Status Status, [FeatureLevel(Added = 2)] bool IsGift = false);

    [RaftCommand("place")]
    public sealed record Place(int Id, [FeatureLevel(Added = 2)] bool IsGift = false) : ICommand<Book, bool>
    {
        public (Book, bool) Apply(Book book, ApplyContext context) => (book.Store(Id, new Order(Status.Open, IsGift)), true);
    }

    [RaftCommand("hold"), FeatureLevel(Added = 2)]
    public sealed record Hold(int Id) : ICommand<Book, bool>
    {
        public (Book, bool) Apply(Book book, ApplyContext context) =>
            book.Orders.TryGetValue(Id, out var order) ? (book.Store(Id, order with { Status = Status.OnHold }), true) : (book, false);
    }
    // end-snippet

    public sealed record Book(ImmutableDictionary<int, Order> Orders)
    {
        public Book Store(int id, Order order) => new(Orders.SetItem(id, order));
    }

    public sealed class Shop : RaftStateMachine<Book>
    {
        public override Book InitialState => new([]);
    }
}

namespace Examples.Releases.Removing
{
    // begin-snippet: upgrades-remove
    public sealed record Till([FeatureLevel(Removed = 2)] int Cents = 0, [FeatureLevel(Added = 2)] decimal Amount = 0);

    [RaftCommand("pay")]
    public sealed record Pay(int Cents) : ICommand<Till, bool>
    {
        public (Till, bool) Apply(Till till, ApplyContext context) => context.FeatureLevel >= 2
            ? (till with { Amount = till.Amount + Cents / 100m }, true)
            : (till with { Cents = till.Cents + Cents }, true);
    }

    public sealed class Shop : RaftStateMachine<Till>
    {
        public override Till InitialState => new();

        public override Till UpgradeState(Till till, int featureLevel) => featureLevel == 2 ? new(Amount: till.Cents / 100m) : till;
    }
    // end-snippet
}

namespace Examples.Releases.Ruling
{
    public sealed record Sales(decimal Total);

    // begin-snippet: upgrades-rule
    [RaftCommand("place")]
    public sealed record Place(decimal Amount) : ICommand<Sales, bool>
    {
        public (Sales, bool) Apply(Sales sales, ApplyContext context)
        {
            var limit = context.FeatureLevel >= 2 ? 1_000 : 100;        // old commands keep the old rule
            return Amount <= limit ? (new(sales.Total + Amount), true) : (sales, false);
        }
    }

    public sealed class Shop : RaftStateMachine<Sales>
    {
        public override Sales InitialState => new(0);

        public override int MaxFeatureLevel => 2;
    }
    // end-snippet
}

namespace Examples.Releases.Deciding
{
    public sealed record Sales(decimal Total);

    // begin-snippet: upgrades-rule-in-command
    // The service reads the limit from its configuration, and computes the discount with any code that it likes.
    [RaftCommand("place")]
    public sealed record Place(decimal Amount, decimal Limit, decimal Discount) : ICommand<Sales, bool>
    {
        public (Sales, bool) Apply(Sales sales, ApplyContext context) =>
            Amount <= Limit ? (new(sales.Total + Amount - Discount), true) : (sales, false);
    }
    // end-snippet
}

namespace Examples.Releases.Renaming
{
    // begin-snippet: upgrades-rename
    public sealed record Order([StoredName("Amount")] decimal Total);
    // end-snippet
}
