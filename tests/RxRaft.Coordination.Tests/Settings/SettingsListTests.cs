using Microsoft.Extensions.Configuration;

namespace RxRaft.Coordination;

public sealed class SettingsListTests : IDisposable
{
    private const string Partners = "Limits:Partners";

    private readonly SettingsCluster cluster = new();
    private readonly SimulatedClient client;

    public SettingsListTests() => client = cluster.AddClient("web", (services, _) => OrderLimits.Bind(services), file:
    [
        $"{Partners}:0=a", $"{Partners}:1=b", $"{Partners}:2=c",
        "Limits:MaxItems=7", "Limits:Uplinks:0:Host=old", "Limits:Uplinks:0:Proxy=p",
    ]);

    private OrderLimits Limits => cluster.Read<OrderLimits>(client);

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData, InlineData("x"), InlineData("w", "x", "y", "z")]
    public void List_replaces_that_of_a_file_and_that_of_an_earlier_change(params string[] items)
    {
        cluster.Change(new SettingsChange().SetList(Partners, "1", "2", "3", "4", "5"));

        cluster.Change(new SettingsChange().SetList(Partners, items));

        Assert.Equal(items, Limits.Partners);
        Assert.Equal(7, Limits.MaxItems);
    }

    [Fact]
    public void Replaced_section_counts_for_a_process_that_takes_only_a_part_of_it()
    {
        string[] file = [$"{Partners}:0=a", $"{Partners}:1=b", "Limits:MaxItems=7"];
        var narrow = cluster.AddClient("narrow", (services, _) => OrderLimits.Bind(services), file, sections: [Partners]);

        cluster.Change(new SettingsChange().Replace("Limits").Set($"{Partners}:0", "x"));

        Assert.Equal(["x"], cluster.Read<OrderLimits>(narrow).Partners);
        Assert.Equal(7, cluster.Read<OrderLimits>(narrow).MaxItems);
    }

    [Fact]
    public void Item_of_a_replaced_list_gets_no_property_from_the_file()
    {
        cluster.Change(new SettingsChange().Replace("Limits:Uplinks").Set("Limits:Uplinks:0:Host", "new"));

        var uplink = Assert.Single(Limits.Uplinks);
        Assert.Equal(("new", null, 443), (uplink.Host, uplink.Proxy, uplink.Port));
    }

    [Fact]
    public void Options_return_to_their_default_when_a_setting_is_removed()
    {
        cluster.Set("Limits:MaxPrice", "9");
        Assert.Equal(9, Limits.MaxPrice);

        cluster.Change(new SettingsChange().Remove("Limits:MaxPrice"));

        Assert.Equal(50, Limits.MaxPrice);
    }

    [Fact]
    public void Removal_of_a_section_brings_the_file_back_and_leaves_keys_with_a_longer_name()
    {
        cluster.Change(new SettingsChange().SetList(Partners, "x").Set($"{Partners}Old", "kept"));

        cluster.Change(new SettingsChange().Remove("limits:partners"));

        Assert.Equal(["a", "b", "c"], Limits.Partners);
        Assert.Equal("kept", cluster.Use(client, (IConfiguration all) => all[$"{Partners}Old"]));
    }
}
