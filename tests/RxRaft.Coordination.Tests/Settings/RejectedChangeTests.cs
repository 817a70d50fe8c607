using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>Stored values that the options of clients reject. The nodes do not have those options.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class RejectedChangeTests : IDisposable
{
    private const string MaxItems = "Limits:MaxItems", MaxPrice = "Limits:MaxPrice", Typo = "1,000";

    private readonly SettingsCluster cluster = new();
    private int largestCount = int.MaxValue, setupFailures, setupsBeforeFailure;

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Running_process_keeps_all_its_values_until_the_correction()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, "20");

        cluster.Set(MaxItems, Typo);
        cluster.Set(MaxPrice, "99");
        cluster.Set("Colour", "green");

        Assert.Equal((20, 50, HealthStatus.Degraded), Read(web));
        Assert.Null(cluster.Use(web, (IConfiguration all) => all["Colour"]));
        cluster.Set(MaxItems, "1000");
        Assert.Equal((1000, 99, HealthStatus.Healthy), Read(web));
    }

    [Fact]
    public void Start_fails_also_at_a_value_that_a_running_process_has_reported()
    {
        AddClient("web");
        cluster.Set(MaxItems, "20");
        cluster.Set(MaxItems, Typo);

        Assert.Single(GetReports());
        Assert.False(AddClient("late").IsRunning);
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
        cluster.Advance(6);
        cluster.Cluster.Restart(web);
        cluster.Advance(6);

        Assert.False(web.IsRunning);
        Assert.Contains(cluster.Lines, line => line.Contains($"rxraft settings set {MaxItems}=VALUE", StringComparison.Ordinal));
    }

    [Fact]
    public void Report_of_a_process_that_is_gone_gives_no_old_value_to_a_start()
    {
        largestCount = 100;
        var old = AddClient("old");
        cluster.Set(MaxItems, "500");
        cluster.Cluster.KillProcess(old);
        cluster.Set(MaxPrice, "99");

        var web = cluster.AddClient("web", (services, _) =>
        {
            OrderLimits.Bind(services.AddSingleton<Vault>());
            services.AddOptions<OrderLimits.Uplink>().BindConfiguration("Uplink").Configure<Vault>((_, _) => { });
        });

        Assert.Single(GetReports());
        Assert.Equal(99, cluster.Use(web, (IOptions<OrderLimits> first) => first.Value.MaxPrice));
    }

    [Fact]
    public void Stricter_release_that_has_started_without_a_quorum_takes_no_older_value_and_reports_nothing()
    {
        cluster.Set(MaxItems, "20");
        cluster.Set(MaxItems, "500");
        largestCount = 100;
        cluster.Cluster.Nodes.ToList().ForEach(cluster.Cluster.KillProcess);
        var web = AddClient("web", startTimeout: TimeSpan.FromSeconds(1));
        cluster.Advance(5);

        cluster.Cluster.Nodes.ToList().ForEach(cluster.Cluster.Restart);
        cluster.Advance(20);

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
        Assert.Equal(20, cluster.Use(web, (IOptions<OrderLimits> first) => first.Value.MaxItems));
    }

    [Fact]
    public void One_exception_in_the_setup_fails_no_start()
    {
        cluster.Set(MaxItems, "20");
        setupFailures = 1;

        var web = cluster.AddClient("web", (services, _) =>
            services.AddOptions<OrderLimits>().BindConfiguration("Limits").PostConfigure(_ => { if (setupFailures > 0) FailOnce(); }));

        Assert.Equal((20, 50, HealthStatus.Healthy), Read(web));
    }

    [Fact]
    public void Writer_learns_of_a_rejection_and_can_undo_the_change()
    {
        var web = AddClient("web");

        var rejection = ChangeAndWait(new SettingsChange().Set(MaxItems, Typo).Set(MaxPrice, "99"))!;
        cluster.Cluster.Await(cluster.Use(cluster.Leader, (RaftSettings all) => all.UndoAsync(rejection.Revision)));
        cluster.Advance(1);

        Assert.Equal((nameof(OrderLimits), MaxItems, true), (rejection.Options, rejection.Key, rejection.IsCausedByChange));
        Assert.All([web, AddClient("late")], client => Assert.Equal((5, 50, HealthStatus.Healthy), Read(client)));
    }

    [Fact]
    public void Writer_learns_nothing_from_a_process_that_is_gone()
    {
        var web = AddClient("web");
        cluster.Set(MaxItems, Typo);
        cluster.Cluster.KillProcess(web);

        Assert.Null(ChangeAndWait(new SettingsChange().Set(MaxItems, Typo)));
        Assert.Null(ChangeAndWait(new SettingsChange().Set(MaxPrice, "99")));
    }

    [Fact]
    public void Partial_repair_is_not_blamed()
    {
        AddClient("web");
        cluster.Change(new SettingsChange().Set(MaxItems, Typo).Set(MaxPrice, Typo));

        var rejection = ChangeAndWait(new SettingsChange().Set(MaxItems, "1000"))!;

        Assert.Equal((MaxPrice, false), (rejection.Key, rejection.IsCausedByChange));
    }

    [Fact]
    public void Of_changes_that_arrive_together_only_the_invalid_one_is_blamed()
    {
        var web = AddClient("web");
        cluster.Cluster.Isolate(web);
        cluster.Advance(20);
        cluster.Set(MaxPrice, "98");
        cluster.Set(MaxItems, Typo);
        cluster.Set(MaxPrice, "99");

        cluster.Cluster.Reconnect(web);
        cluster.Advance(20);

        Assert.Equal([false, true, false], GetReports().Select(report => report.IsCausedByChange));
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
        cluster.Advance(5);
        Assert.Equal(HealthStatus.Healthy, cluster.GetHealth(web).Status);
    }

    [Fact]
    public void Change_during_an_outage_of_the_setup_arrives_after_it_and_is_not_blamed()
    {
        var web = AddClient("web");
        Read(web);
        setupFailures = int.MaxValue;
        cluster.Set(MaxItems, "20");
        Assert.Equal((5, 50, HealthStatus.Degraded), Read(web));
        Assert.False(Assert.Single(GetReports()).IsCausedByChange);

        setupFailures = 0;
        cluster.Advance(6);

        Assert.Equal((20, 50, HealthStatus.Healthy), Read(web));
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

    private SettingsRejection? ChangeAndWait(SettingsChange change) =>
        cluster.Call(cluster.Leader, (RaftSettings all) => all.ChangeAndWaitAsync(change));

    private RejectionReport[] GetReports() => [.. cluster.State.History.Select(change => change.Rejection).OfType<RejectionReport>()];

    private sealed class Vault(IOptions<OrderLimits> limits) : IAsyncDisposable
    {
        public int MaxItems { get; } = limits.Value.MaxItems;

        public ValueTask DisposeAsync() => default;
    }
}
