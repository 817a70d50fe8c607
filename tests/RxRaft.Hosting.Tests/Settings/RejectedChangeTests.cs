using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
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
    public void Running_process_keeps_its_value_and_takes_later_changes_only_of_other_sections()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "20");

        cluster.Set(MaxItems, Typo);
        cluster.Set(MaxPrice, "99");
        cluster.Set("Colour", "green");

        Assert.Equal((20, 50, HealthStatus.Degraded), Read(web));
        Assert.Equal("green", cluster.Nodes.Use(web, (IConfiguration all) => all["Colour"]));
    }

    [Fact]
    public void Starting_process_skips_a_reported_change_also_after_many_others_and_a_snapshot()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "20");
        cluster.Set(MaxItems, Typo);
        cluster.Set(MaxItems, "1.000");
        cluster.Nodes.Cluster.Kill(web);
        cluster.Set(MaxPrice, "99");

        for (var price = 0; price <= 2 * SettingsStateMachine.MaxRevisions; price++)
            cluster.Nodes.Call(
                cluster.Nodes.Leader, (RaftSettings all) => all.TryChangeAsync(new SettingsChange().Set("Price", $"{price}")));
        cluster.Nodes.TakeSnapshots();
        cluster.Nodes.Deploy(services => services.AddRaft(_ => { }).AddSettings(), cluster.Nodes.Cluster.Nodes);

        Assert.Equal((20, 50, HealthStatus.Degraded), Read(AddClient("late")));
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
    public void Report_of_another_error_does_not_let_a_stricter_release_start()
    {
        var old = AddClient("old");
        setupFailures = int.MaxValue;
        cluster.Set(MaxItems, "500");
        cluster.Nodes.Cluster.Kill(old);
        (setupFailures, largestCount) = (0, 100);

        var web = AddClient("web");
        cluster.Nodes.Advance(6);

        Assert.Equal((1, false), (GetReports().Length, web.IsRunning));
    }

    [Fact]
    public void Stricter_release_that_has_started_without_a_quorum_takes_no_older_value_and_reports_nothing()
    {
        cluster.Set(MaxItems, "20");
        cluster.Set(MaxItems, "500");
        largestCount = 100;
        cluster.Nodes.Cluster.Nodes.ToList().ForEach(cluster.Nodes.Cluster.Kill);
        var web = AddClient("web", startTimeout: TimeSpan.FromSeconds(1));
        cluster.Nodes.Advance(5);

        cluster.Nodes.Cluster.Nodes.ToList().ForEach(cluster.Nodes.Cluster.Restart);
        cluster.Nodes.Advance(20);

        Assert.Equal((5, 50, HealthStatus.Degraded), Read(web));
        Assert.Empty(GetReports());
        cluster.Set(MaxItems, "30");
        Assert.Equal((30, 50, HealthStatus.Healthy), Read(web));
    }

    [Fact]
    public void Setup_that_works_only_within_a_request_fails_no_start_and_rejects_no_change()
    {
        cluster.Set(MaxItems, "20");
        var web = cluster.AddClient("web", (services, _) =>
            services.AddOptions<OrderLimits>().BindConfiguration("Limits").PostConfigure(_ => throw new IOException("No request")));

        cluster.Set(MaxItems, "30");

        Assert.Equal(HealthStatus.Healthy, cluster.GetHealth(web).Status);
    }

    [Fact]
    public void Service_that_a_setup_needs_sees_the_settings_and_may_be_disposed_asynchronously()
    {
        cluster.Set(MaxItems, "20");

        var web = cluster.AddClient("web", (services, _) =>
        {
            OrderLimits.Bind(services.AddTransient<Vault>());
            services.AddOptions<OrderLimits.Uplink>().BindConfiguration("Uplink").Configure<Vault>((_, _) => { });
        });

        Assert.True(cluster.HasStarted(web));
        Assert.Equal(20, cluster.Nodes.Use(web, (IOptions<OrderLimits> first) => first.Value.MaxItems));
    }

    [Fact]
    public void Start_waits_a_moment_for_the_report_of_a_running_process()
    {
        var old = AddClient("old");
        cluster.Nodes.Cluster.Pause(old, TimeSpan.FromSeconds(3));
        cluster.Set(MaxItems, Typo);
        var web = AddClient("web");
        Assert.False(cluster.HasStarted(web));

        cluster.Nodes.Advance(3);

        Assert.Equal((5, 50, HealthStatus.Degraded), Read(web));
    }

    [Fact]
    public void Cluster_shows_who_rejects_which_key_until_it_is_corrected()
    {
        var web = AddClient("a");
        AddClient("b");

        cluster.Change(new SettingsChange().Set(MaxItems, Typo).Set(MaxPrice, "99"));

        Assert.Equal((5, 50, HealthStatus.Degraded), Read(web));
        Assert.Equal([(nameof(OrderLimits), MaxItems)], GetReports());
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

    [Fact]
    public void Options_that_have_become_invalid_before_their_first_use_throw_as_without_RxRaft()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "20");

        largestCount = 15;
        cluster.Set("Colour", "green");

        Assert.Throws<OptionsValidationException>(() => cluster.Read<OrderLimits>(web));
        Assert.Equal(HealthStatus.Degraded, cluster.GetHealth(web).Status);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void False_reports_of_one_client_name_leave_room_for_a_true_one(bool withdraws)
    {
        cluster.Set(MaxItems, Typo);
        var state = cluster.State;
        for (var cause = 0UL; cause < 100; cause++)
        {
            Apply("guest", new SettingsCommand.Reject([state.Revision], new("a", "Other", MaxItems, cause, Client: $"claimed {cause}")));
            if (withdraws) Apply("guest", new SettingsCommand.Withdraw([state.Revision], "a"));
        }

        Apply("shop", new SettingsCommand.Reject([state.Revision], new("b", nameof(OrderLimits), MaxItems, Cause: 0)));

        Assert.Contains(state.History[^1].Rejections, report => report is { Client: "shop", Options: nameof(OrderLimits) });

        void Apply(string client, SettingsCommand command) => state = SettingsStateMachine.Instance
            .Apply(state, SettingsPart.Sign(command, new(client, permissions: null, new(default), _ => { })), context: default).State;
    }

    /// <summary>Its setup fails before it has read any key.</summary>
    private SimulatedClient AddClient(string name, TimeSpan? startTimeout = null) =>
        cluster.AddClient(name, startTimeout: startTimeout, register: (services, _) => services.AddOptions<OrderLimits>()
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

    private sealed class Vault(IOptions<OrderLimits> limits) : IAsyncDisposable
    {
        public int MaxItems { get; } = limits.Value.MaxItems;

        public ValueTask DisposeAsync() => default;
    }
}
