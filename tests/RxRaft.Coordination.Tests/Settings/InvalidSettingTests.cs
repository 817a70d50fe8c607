using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>Values that some options reject. Unless a test says otherwise, only clients have those options.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class InvalidSettingTests : IDisposable
{
    private const string MaxItems = "Limits:MaxItems", Typo = "1,000";

    private SettingsCluster? cluster;

    private SettingsCluster Cluster => cluster ??= new();

    public void Dispose() => cluster?.Dispose();

    [Fact]
    public void Client_without_the_options_of_the_nodes_cannot_break_them()
    {
        cluster = new(OrderLimits.Bind);
        var admin = Cluster.AddClient("admin");

        var failure = Assert.Throws<ArgumentException>(() => Cluster.Change(new SettingsChange().Set(MaxItems, Typo), admin));

        Assert.Contains($"'{MaxItems}' would be invalid for OrderLimits", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Typo, failure.Message, StringComparison.Ordinal);     // only the node's log has the text of the exception
        Assert.Empty(Cluster.State.Values);
    }

    [Fact]
    public void Typo_in_the_first_value_of_a_required_setting_is_refused()
    {
        cluster = new(services => services.AddOptions<OrderLimits>().BindConfiguration("Limits").Validate(limits => limits.MaxItems > 5));

        var failure = Assert.Throws<ArgumentException>(() => Cluster.Set(MaxItems, Typo));

        Assert.StartsWith($"'{MaxItems}'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Required_values_can_be_set_one_at_a_time()
    {
        cluster = new(services => services.AddOptions<OrderLimits>().BindConfiguration("Limits")
            .Validate(limits => limits is { MaxItems: > 5, MaxPrice: > 50 }));

        Cluster.Set(MaxItems, "10");
        Cluster.Set("Limits:MaxPrice", "99");

        var leader = Cluster.Leader;
        Assert.Equal((10, HealthStatus.Healthy), (Cluster.Read<OrderLimits>(leader).MaxItems, Cluster.GetHealth(leader).Status));
    }

    [Fact]
    public void Report_of_a_client_does_not_weaken_the_check_at_the_nodes()
    {
        cluster = new(services =>
            services.AddOptions<OrderLimits>().BindConfiguration("Limits").Validate(limits => limits.MaxItems < limits.MaxPrice));
        Cluster.AddClient("web", (services, _) =>
            services.AddOptions<OrderLimits>().BindConfiguration("Limits").Validate(limits => limits.MaxPrice >= 50));
        Cluster.Set("Limits:MaxPrice", "10");

        Assert.Throws<ArgumentException>(() => Cluster.Set(MaxItems, "20"));
    }

    [Fact]
    public void Removal_of_a_required_value_is_refused()
    {
        cluster = new(services => services.AddOptions<OrderLimits>().BindConfiguration("Limits").Validate(limits => limits.MaxItems > 5));
        Cluster.Set(MaxItems, "10");

        var failure = Assert.Throws<ArgumentException>(() => Cluster.Change(new SettingsChange().Remove("Limits")));

        Assert.StartsWith($"'{MaxItems}'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_that_are_invalid_for_a_local_reason_neither_block_changes_nor_count_as_rejections()
    {
        cluster = new(services => services.AddOptions<OrderLimits>().BindConfiguration("Limits").Validate(_ => false));

        Cluster.Set("Colour", "green");

        Assert.Equal(HealthStatus.Healthy, Cluster.GetHealth(Cluster.Leader).Status);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Rule_between_two_types_of_options_is_tried_with_the_new_values_of_both(bool usesFactory)
    {
        cluster = new(services =>
        {
            OrderLimits.Bind(services);
            services.AddOptions<OrderLimits.Uplink>().BindConfiguration("Uplink")
                .Validate<IOptionsFactory<OrderLimits>, IOptionsMonitor<OrderLimits>>((uplink, factory, monitor) =>
                    uplink.Port > (usesFactory ? factory.Create(Options.DefaultName) : monitor.CurrentValue).MaxItems);
        });

        Cluster.Change(new SettingsChange().Set(MaxItems, "1").Set("Uplink:Port", "2"));

        Assert.StartsWith($"'{MaxItems}'", Assert.Throws<ArgumentException>(() => Cluster.Set(MaxItems, "3")).Message);
    }

    [Fact]
    public void Validation_of_a_change_leaves_its_values_in_no_other_options()
    {
        cluster = new(services =>
        {
            OrderLimits.Bind(services);
            services.AddOptions<OrderLimits.Uplink>().BindConfiguration("Limits:Uplink")
                .Validate<IOptionsMonitor<OrderLimits>, IOptions<OrderLimits>>((uplink, latest, first) =>
                    latest.CurrentValue.MaxItems * first.Value.MaxItems * uplink.Port > 0);
        });

        Assert.Throws<ArgumentException>(() => Cluster.Change(new SettingsChange().Set(MaxItems, "7").Set("Limits:Uplink:Port", "0")));

        Assert.Equal(5, Cluster.Read<OrderLimits>(Cluster.Leader).MaxItems);
        Assert.Equal(5, Cluster.Use(Cluster.Leader, (IOptions<OrderLimits> first) => first.Value.MaxItems));
    }

    [Fact]
    public void Refused_value_does_not_stay_in_options_that_its_dry_run_reads_first()
    {
        cluster = new(services =>
        {
            OrderLimits.Bind(services);
            services.AddOptions<OrderLimits.Uplink>().BindConfiguration("Uplink")
                .Validate<IOptions<OrderLimits>>((uplink, limits) => uplink.Port == 443 || uplink.Port > limits.Value.MaxItems);
        });

        Assert.Throws<ArgumentException>(() => Cluster.Change(new SettingsChange().Set(MaxItems, "7").Set("Uplink:Port", "1")));

        Assert.Equal(5, Cluster.Use(Cluster.Leader, (IOptions<OrderLimits> first) => first.Value.MaxItems));
    }

    [Fact]
    public void Second_of_two_concurrent_changes_is_refused_if_they_do_not_fit_together()
    {
        cluster = new(services =>
            services.AddOptions<OrderLimits>().BindConfiguration("Limits").Validate(limits => limits.MaxItems < limits.MaxPrice));

        var first = Cluster.Use(Cluster.Leader, (RaftSettings all) => all.SetAsync(MaxItems, "40"));
        var second = Cluster.Use(Cluster.Follower, (RaftSettings all) => all.SetAsync("Limits:MaxPrice", "30"));
        Cluster.Advance(1);

        Assert.IsType<ArgumentException>(Assert.Single([first, second], change => change.IsFaulted).Exception!.InnerException);
        Assert.Single(Cluster.State.Values);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Bad_item_of_a_collection_is_refused_only_with_a_strict_binder(bool isStrict)
    {
        cluster = new(services => services.AddOptions<Dictionary<string, int>>()
            .BindConfiguration("PerTenant", binder => binder.ErrorOnUnknownConfiguration = isStrict));

        Assert.Equal(isStrict, Record.Exception(() => Cluster.Set("PerTenant:acme", Typo)) is ArgumentException);
    }

    [Fact]
    public void Local_switch_starts_a_process_without_the_settings_and_without_a_quorum()
    {
        Cluster.Set(MaxItems, "10");
        Cluster.Cluster.Nodes.ToList().ForEach(Cluster.Cluster.KillProcess);

        var client = Cluster.AddClient("web", (services, _) => OrderLimits.Bind(services), file: ["RaftSettings:Ignore=true"]);

        Assert.True(Cluster.HasStarted(client));
        Assert.Equal((5, HealthStatus.Degraded), (Cluster.Read<OrderLimits>(client).MaxItems, Cluster.GetHealth(client).Status));
    }

    [Theory]
    [InlineData(2, 10), InlineData(3, 5)]
    public void Start_with_a_timeout_takes_what_a_node_in_reach_has_and_catches_up_later(int lostNodes, int expected)
    {
        Cluster.Set(MaxItems, "10");
        var lost = Cluster.Cluster.Nodes.Take(lostNodes).ToList();
        lost.ForEach(Cluster.Cluster.KillProcess);
        Cluster.Advance(5);

        var client = Cluster.AddClient("web", (services, _) => OrderLimits.Bind(services), startTimeout: TimeSpan.FromSeconds(5));

        Assert.False(Cluster.HasStarted(client));
        Cluster.Advance(6.5);
        Assert.True(Cluster.HasStarted(client));
        Assert.Equal((expected, HealthStatus.Degraded), (Cluster.Read<OrderLimits>(client).MaxItems, Cluster.GetHealth(client).Status));
        lost.ForEach(Cluster.Cluster.Restart);
        Cluster.Advance(10);
        Assert.Equal((10, HealthStatus.Healthy), (Cluster.Read<OrderLimits>(client).MaxItems, Cluster.GetHealth(client).Status));
    }
}
