using System.IO;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>Stored values that the options of clients reject. The nodes do not have those options.</summary>
public sealed class RejectedChangeTests : IDisposable
{
    private const string MaxItems = "Limits:MaxItems", MaxPrice = "Limits:MaxPrice", Typo = "1,000";

    private readonly SettingsCluster cluster = new();
    private int largestCount = int.MaxValue, setupFailures, setupsBeforeFailure;

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Running_process_keeps_its_value_and_takes_later_changes_of_other_keys()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "20");

        cluster.Set(MaxItems, Typo);
        cluster.Set(MaxPrice, "99");

        Assert.Equal((20, 99, HealthStatus.Degraded), Read(web));
    }

    [Fact]
    public void Starting_process_skips_a_reported_change_also_after_many_others_and_a_snapshot()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "20");
        cluster.Set(MaxItems, Typo);
        cluster.Set(MaxItems, "1.000");
        cluster.Nodes.Cluster.Kill(web);

        for (var price = 0; price <= 2 * SettingsStateMachine.MaxRevisions; price++)
            cluster.Nodes.Call(
                cluster.Nodes.Leader, (RaftSettings all) => all.TryChangeAsync(new SettingsChange().Set(MaxPrice, $"{price}")));
        cluster.Nodes.TakeSnapshots();
        cluster.Nodes.Deploy(services => services.AddRaft(_ => { }).AddSettings(), cluster.Nodes.Cluster.Nodes);

        Assert.Equal((20, 200, HealthStatus.Degraded), Read(AddClient("late")));
    }

    [Fact]
    public void Starting_process_takes_a_change_that_only_others_reject()
    {
        cluster.AddClient("strict", (services, _) =>
            services.AddOptions<OrderLimits>().BindConfiguration("Limits").Validate(limits => limits.MaxItems < 10));
        cluster.Set(MaxItems, "20");

        Assert.Equal((20, 50, HealthStatus.Healthy), Read(AddClient("web")));
    }

    [Fact]
    public void Stricter_release_does_not_start_however_often_it_tries()
    {
        cluster.Set(MaxItems, "20");
        cluster.Set(MaxItems, "500");
        largestCount = 100;

        var web = AddClient("web");
        cluster.Nodes.Advance(6);
        cluster.Nodes.Cluster.Restart(web);
        cluster.Nodes.Advance(6);

        Assert.False(web.IsRunning);
        Assert.Contains(cluster.Nodes.Lines, line => line.Contains($"rxraft settings set {MaxItems}=VALUE", StringComparison.Ordinal));
    }

    [Fact]
    public void Start_outlasts_a_setup_that_fails_for_a_moment()
    {
        cluster.Set(MaxItems, "20");
        (setupsBeforeFailure, setupFailures) = (0, int.MaxValue);
        var web = AddClient("web");

        setupFailures = 0;
        cluster.Nodes.Advance(5);

        Assert.Equal((20, 50, HealthStatus.Healthy), Read(web));
    }

    [Fact]
    public void Cluster_shows_who_rejects_which_key_until_it_is_corrected()
    {
        var web = AddClient("a");
        AddClient("b");

        cluster.Change(new SettingsChange().Set(MaxItems, Typo).Set(MaxPrice, "99"));

        Assert.Equal((5, 50, HealthStatus.Degraded), Read(web));
        Assert.Equal([(nameof(OrderLimits), MaxItems), (nameof(OrderLimits), MaxItems)], GetReports());
        cluster.Set(MaxItems, "1000");
        Assert.Equal((1000, 99, HealthStatus.Healthy), Read(web));
        Assert.Empty(GetReports());
    }

    [Theory]
    [InlineData("Colour", 0), InlineData("Colour", 1), InlineData(MaxPrice, 0), InlineData(MaxPrice, 1)]
    public void One_exception_in_the_setup_changes_no_value(string changedKey, int earlierSetups)
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "10");
        cluster.Set(MaxItems, "20");
        Read(web);

        (setupsBeforeFailure, setupFailures) = (earlierSetups, 1);
        cluster.Set(changedKey, "99");

        var limits = cluster.Read<OrderLimits>(web);
        Assert.Equal((0, 20, changedKey == MaxPrice ? 99 : 50), (setupFailures, limits.MaxItems, limits.MaxPrice));
        cluster.Nodes.Advance(5);
        Assert.Equal(HealthStatus.Healthy, cluster.GetHealth(web).Status);
    }

    [Fact]
    public void Change_during_an_outage_of_the_setup_arrives_after_it_and_is_no_longer_reported()
    {
        var web = AddClient("web");
        Read(web);
        setupFailures = int.MaxValue;
        cluster.Set(MaxItems, "20");
        Assert.Equal((5, 50, HealthStatus.Degraded), Read(web));
        Assert.NotEmpty(GetReports());

        setupFailures = 0;
        cluster.Nodes.Advance(6);

        Assert.Equal((20, 50, HealthStatus.Healthy), Read(web));
        Assert.Empty(GetReports());
    }

    [Fact]
    public void Value_that_has_become_invalid_is_kept_and_degrades_the_health()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "10");
        cluster.Set(MaxItems, "20");
        Read(web);

        largestCount = 15;
        cluster.Set("Colour", "green");

        Assert.Equal((20, 50, HealthStatus.Degraded), Read(web));
        Assert.Empty(GetReports());
    }

    /// <summary>Its setup fails before it has read any key.</summary>
    private SimulatedClient AddClient(string name) => cluster.AddClient(name, (services, _) => services.AddOptions<OrderLimits>()
        .Configure(_ => { if (setupFailures > 0 && setupsBeforeFailure-- <= 0) FailOnce(); })
        .BindConfiguration("Limits")
        .Validate(limits => limits.MaxItems <= largestCount));

    private void FailOnce()
    {
        setupFailures--;
        throw new IOException("The vault does not answer");
    }

    private (int MaxItems, int MaxPrice, HealthStatus) Read(SimulatedClient client)
    {
        var limits = cluster.Read<OrderLimits>(client);
        return (limits.MaxItems, limits.MaxPrice, cluster.GetHealth(client).Status);
    }

    private (string Options, string Key)[] GetReports() =>
        [.. SettingsPart.DescribeHistory(cluster.State).SelectMany(change => change.Rejections, (_, one) => (one.Options, one.Key))];
}
