using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt.Common;

namespace RxRaft.Domain;

/// <summary>A sale that begins once, at a date in its code, beside a timer that ticks each second.</summary>
public sealed class SaleTests
{
    [Fact]
    public void Upgrade_test_reaches_a_fixed_date_behind_a_recurring_timer()
    {
        var workload = new Workload<Sale>(new Sales(), (_, _, _) => new Buy());
        using var recordings = new Recordings();

        Assert.Empty(recordings.Release(workload).UntestedCommands);
    }

    [Fact]
    public void Endpoints_show_the_code_and_the_message_of_the_errors_of_each_state_machine()
    {
        var web = new JsonSerializerOptions(JsonSerializerOptions.Web)
            .AddConvertersOf(new Auction.AuctionHouse()).AddConvertersOf(new Sales());

        Assert.Equal("""{"sold-out":{"message":"not yet","code":425}}""", JsonSerializer.Serialize<Error>(new SoldOut(), web));
    }

    /// <summary>Has the name of another error in this assembly, as the copy of a released version has.</summary>
    internal sealed record SoldOut() : Expected("not yet", 425);

    private sealed record Sale(bool HasBegun, TimeSpan NextTick);

    [RaftCommand("buy")]
    private sealed record Buy : ICommand<Sale, Fin<int>>
    {
        public (Sale, Fin<int>) Apply(Sale sale, ApplyContext context) => (sale, sale.HasBegun ? 1 : new SoldOut());
    }

    [RaftCommand("tick")]
    private sealed record Tick : ICommand<Sale, Unit>
    {
        public (Sale, Unit) Apply(Sale sale, ApplyContext context) =>
            (sale with { NextTick = context.ElapsedTime + TimeSpan.FromSeconds(1) }, unit);
    }

    [RaftCommand("begin")]
    private sealed record Begin : ICommand<Sale, Unit>
    {
        public (Sale, Unit) Apply(Sale sale, ApplyContext context) => (sale with { HasBegun = true }, unit);
    }

    [JsonDerivedType(typeof(SoldOut), "sold-out")]
    private sealed class Sales : RaftStateMachine<Sale>
    {
        public override Sale InitialState => new(HasBegun: false, TimeSpan.Zero);

        public override RaftTimer<Sale>? GetNextTimer(Sale sale) => Earliest(
            At(sale.NextTick, new Tick()), sale.HasBegun ? null : At(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero), new Begin()));
    }
}
