using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

public sealed class SettingsAtNodeTests() : SettingsTests(isRemote: false);

[Trait(Category.Name, Category.Integration)]
public sealed class SettingsAtClientTests() : SettingsTests(isRemote: true);

public abstract class SettingsTests : IDisposable
{
    private readonly VirtualCluster test = new(services => AddRange(services.AddRaft(_ => { })), failOnExceptions: false);
    private readonly object process;

    protected SettingsTests(bool isRemote)
    {
        process = isRemote ? test.Cluster.AddClient("w1", services => AddRange(services.AddRaftClient(_ => { }))) : test.Follower;
        test.Advance(1);
    }

    private Range Current => test.Use(process, (IOptionsMonitor<Range> range) => range.CurrentValue);

    private bool HasStarted => test.Use(process, (IHostApplicationLifetime host) => host.ApplicationStarted.IsCancellationRequested);

    private HealthReportEntry Health =>
        test.Call(process, (HealthCheckService health) => health.CheckHealthAsync()).Entries["raft-settings"];

    public void Dispose()
    {
        test.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Options_see_each_change_as_a_whole()
    {
        var seen = Listen();

        SetRange(1, 2);
        SetRange(5, 6);

        Assert.Equal([(1, 2), (5, 6)], seen);
        Assert.Equal(HealthStatus.Healthy, Health.Status);
    }

    [Fact]
    public void Removed_setting_leaves_the_default()
    {
        SetRange(1, 2);

        Change(new SettingsChange().Remove("RANGE:max"));

        Assert.Equal((1, 100), (Current.Min, Current.Max));
    }

    [Theory]
    [InlineData("Range:Min", "1", true)]
    [InlineData("range:MIN", "1", true)]
    [InlineData("Range:Min", "0", false)]
    [InlineData("Range:Min", null, false)]
    [InlineData("Other", null, true)]
    [InlineData("Other", "", false)]
    public void Change_is_applied_only_if_its_condition_holds(string key, string? expected, bool isApplied)
    {
        SetRange(1, 2);

        Assert.Equal(isApplied, Change(new SettingsChange().Set("Range:Max", "3").If(key, expected)));

        Assert.Equal(isApplied ? 3 : 2, Current.Max);
    }

    [Fact]
    public void Restarted_process_waits_for_the_current_settings_and_replays_no_old_ones()
    {
        SetRange(1, 2);
        test.TakeSnapshots();
        SetRange(3, 4);
        SetRange(5, 6);
        var others = KillOtherNodes();
        Restart();
        var seen = Listen();

        test.Advance(25);

        Assert.Equal((false, HealthStatus.Unhealthy), (HasStarted, Health.Status));
        Assert.Contains(test.Lines, line => line.Contains("does not start before it has the settings", StringComparison.Ordinal));
        others.ForEach(test.Cluster.Restart);
        test.Advance(10);
        Assert.True(HasStarted);
        Assert.Equal([(5, 6)], seen);
    }

    [Fact]
    public void Outage_keeps_the_last_values_and_degrades_the_health()
    {
        SetRange(1, 2);
        var others = KillOtherNodes();

        test.Advance(30);

        Assert.Equal((2, HealthStatus.Degraded), (Current.Max, Health.Status));
        Assert.Contains("may be out of date", Health.Description, StringComparison.Ordinal);
        others.ForEach(test.Cluster.Restart);
        SetRange(3, 4);
        Assert.Equal((4, HealthStatus.Healthy), (Current.Max, Health.Status));
    }

    [Theory]
    [InlineData("many")]
    [InlineData("0")]
    public void Change_that_the_options_reject_is_refused_with_its_key(string max)
    {
        SetRange(1, 2);
        var change = new SettingsChange().Set("Range:Caption", "x").Set("Range:Max", max).Set("Range:Min", "2");

        var failure = Assert.Throws<ArgumentException>(() => Change(change));

        Assert.StartsWith("'Range:Max' would be invalid for Range, so nothing was changed", failure.Message, StringComparison.Ordinal);
        Assert.Equal((1, 2, HealthStatus.Healthy), (Current.Min, Current.Max, Health.Status));
    }

    [Fact]
    public void Listener_that_throws_does_not_end_the_changes()
    {
        test.Use(process, (IOptionsMonitor<Range> range) => range.OnChange(_ => throw new InvalidOperationException()));

        SetRange(1, 2);
        SetRange(3, 4);

        Assert.Equal(4, Current.Max);
    }

    [Fact]
    public void Longest_keys_and_values_may_fill_the_total_limit()
    {
        const int KeyLength = 256, ValueLength = 16_384, Total = 131_072;
        int[] lengths = [.. Enumerable.Repeat(ValueLength, 7), Total - 8 * KeyLength - 7 * ValueLength];

        // JSON needs six bytes for this character.
        Change(lengths.Index().Aggregate(
            new SettingsChange(), (change, value) => change.Set($"{value.Index}".PadRight(KeyLength, 'k'), new('<', value.Item))));

        var stored = test.Call(process, (RaftSettings settings) => settings.ReadAsync());
        Assert.Equal(Total, stored.Sum(setting => setting.Key.Length + setting.Value.Length));
    }

    [Fact]
    public void Change_above_the_total_limit_changes_nothing()
    {
        var large = Enumerable.Range(0, 8).Aggregate(new SettingsChange(), (change, i) => change.Set($"K{i}", new('x', 16 << 10)));

        var failure = Assert.Throws<ArgumentException>(() => Change(large));

        Assert.Contains("the limit is 131072", failure.Message, StringComparison.Ordinal);
        Assert.Empty(test.Call(process, (RaftSettings settings) => settings.ReadAsync()));
    }

    [Fact]
    public void Sections_and_lists_can_be_enumerated()
    {
        Change(new SettingsChange().Set("Hosts:10", "c").Set("hosts:2", "b").Set("Hosts:0", "a").Set("HostsOld:0", "x"));

        Assert.Equal(["a", "b", "c"], test.Use(process, (IConfiguration all) => all.GetSection("Hosts").Get<List<string>>()));
    }

    [Fact]
    public void Change_whose_condition_fails_throws()
    {
        var change = new SettingsChange().If("Name", "old").Set("Name", "new");

        var call = test.Use(process, (RaftSettings settings) => settings.ChangeAsync(change));

        Assert.Equal(RejectionCause.ConditionFailed, Assert.Throws<RaftRequestException>(() => test.Cluster.Await(call)).Cause);
    }

    private static void AddRange(RaftBuilder raft) =>
        raft.AddSettings().Services.AddOptions<Range>().BindConfiguration("Range").Validate(range => range.Min <= range.Max);

    private List<(int, int)> Listen()
    {
        List<(int, int)> seen = [];
        test.Use(process, (IOptionsMonitor<Range> monitor) => monitor.OnChange(range => seen.Add((range.Min, range.Max))));
        return seen;
    }

    private void SetRange(int min, int max) => Change(new SettingsChange().Set("Range:Min", $"{min}").Set("Range:Max", $"{max}"));

    private bool Change(SettingsChange change)
    {
        var isApplied = test.Call(process, (RaftSettings settings) => settings.TryChangeAsync(change));
        test.Advance(2);
        return isApplied;
    }

    private List<NodeId> KillOtherNodes()
    {
        var others = test.Cluster.Nodes.Where(node => !process.Equals(node)).Take(2).ToList();
        others.ForEach(test.Cluster.KillProcess);
        return others;
    }

    private void Restart()
    {
        if (process is NodeId node)
        {
            test.Cluster.KillProcess(node);
            test.Cluster.Restart(node);
            return;
        }

        test.Cluster.KillProcess((SimulatedClient)process);
        test.Cluster.Restart((SimulatedClient)process);
    }

    private sealed class Range
    {
        public int Min { get; set; }

        public int Max { get; set; } = 100;
    }
}
