using System.Collections.Generic;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Coordination;

/// <summary>Keys and values that options would take without an error, but not as their author has meant them.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class MisreadSettingTests : IDisposable
{
    private readonly SettingsCluster cluster = new(services => services.AddOptions<Sale>().BindConfiguration("Sale"));

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData("Sale__Count", "20", "Write 'Sale:Count'")]
    [InlineData("OnlyClients__Count", "20", "Write 'OnlyClients:Count'")]
    [InlineData("Sale.Count", "20", "Write 'Sale:Count'")]
    [InlineData("Sale/Count", "20", "Write 'Sale:Count'")]
    [InlineData("Sale:Delays__acme", "00:00:20", "Write 'Sale:Delays:acme'")]
    [InlineData("Sale:Timeout", "30", "would mean days")]
    [InlineData("sale:timeout", "00:30", "would mean hours and minutes")]
    [InlineData("Sale:Delays:acme", "24:00:00", "first number would mean days")]
    [InlineData("Sale:Start", "2027-03-01 03:00", "without a zone")]
    [InlineData("Sale:Day", "01/03/2027", "day and month could be swapped")]
    public void Unclear_change_is_refused_also_if_only_the_nodes_have_the_options(string key, string value, string remedy)
    {
        var admin = cluster.AddClient("admin");

        Assert.All(new object[] { cluster.Leader, admin }, process =>
        {
            var failure = Assert.Throws<ArgumentException>(() => cluster.Change(new SettingsChange().Set(key, value), process));
            Assert.StartsWith($"'{key}'", failure.Message, StringComparison.Ordinal);
            Assert.Contains(remedy, failure.Message, StringComparison.Ordinal);
        });
        Assert.Empty(cluster.State.Values);
    }

    [Fact]
    public void Clear_change_is_applied()
    {
        cluster.Change(new SettingsChange()
            .Set("Sale:Count", "30").Set("Sale:Caption", "00:30").Set("Sale:Timeout", "00:00:30").Set("Sale:Opens", "09:30")
            .Set("Sale:Delays:acme.com", "1.00:00:00").Set("Sale:Delays:acme__eu", "0").Set("Flags:New.Cart__v2", "true")
            .Set("Sale:Start", "2027-03-01 03:00+01:00").Set("Sale:Day", "2027-03-01"));

        var sale = cluster.Read<Sale>(cluster.Leader);
        Assert.Equal((30, "00:30", 30, new TimeOnly(9, 30)), (sale.Count, sale.Caption, sale.Timeout.TotalSeconds, sale.Opens));
        Assert.Equal((24, 0), (sale.Delays["acme.com"].TotalHours, sale.Delays["acme__eu"].TotalHours));
        Assert.Equal((2, new DateOnly(2027, 3, 1)), (sale.Start.UtcDateTime.Hour, sale.Day));
    }

    [Fact]
    public void Setup_may_read_a_duration_in_its_own_unit()
    {
        var client = cluster.AddClient("web", (services, configuration) => services.AddOptions<Sale>().BindConfiguration("Own")
            .Configure(sale => sale.Timeout = TimeSpan.FromSeconds(configuration.GetValue<int>("Own:Timeout"))));

        cluster.Change(new SettingsChange().Set("Own:Timeout", "30"), client);

        Assert.Equal(30, cluster.Read<Sale>(client).Timeout.TotalSeconds);
    }

    [Fact]
    public void Removal_and_condition_need_the_right_separator_too()
    {
        cluster.Set("Sale:Count", "20");

        Assert.Throws<ArgumentException>(() => cluster.Change(new SettingsChange().Remove("Sale__Count")));
        Assert.Throws<ArgumentException>(() => cluster.Change(new SettingsChange().If("Sale__Count", null).Set("Sale:Count", "1")));
    }

    [Fact]
    public void What_an_earlier_release_has_stored_stays_usable_and_can_be_removed()
    {
        var unclear = new SettingsChange().Set("Sale__Count", "20").Set("Sale:Timeout", "30").Command;
        cluster.Call(cluster.Leader, (IRaftClient<SettingsState> client) => client.ProposeAsync(unclear));

        var started = cluster.AddClient("web", (services, _) => services.AddOptions<Sale>().BindConfiguration("Sale"));
        cluster.Change(new SettingsChange().Remove("Sale__Count").Set("Sale:Count", "20"), started);

        Assert.Equal(HealthStatus.Healthy, cluster.GetHealth(started).Status);
        Assert.Equal(["Sale:Count", "Sale:Timeout"], cluster.State.Values.Keys);
    }

    private sealed class Sale
    {
        public int Count { get; set; }

        public string Caption { get; set; } = "";

        public TimeSpan Timeout { get; set; }

        public TimeOnly Opens { get; set; }

        public DateTimeOffset Start { get; set; }

        public DateOnly Day { get; set; }

        public Dictionary<string, TimeSpan> Delays { get; } = [];
    }
}
