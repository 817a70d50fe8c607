using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Coordination;

[Trait(Category.Name, Category.Integration)]
public sealed class WorkerAtNodeTests() : WorkerTests(isRemote: false);

[Trait(Category.Name, Category.Integration)]
public sealed class WorkerAtClientTests() : WorkerTests(isRemote: true);

/// <summary>A worker at a follower or at a client, beside another one at a client. Leases last for 4 s.</summary>
public abstract class WorkerTests : IDisposable
{
    private static readonly LeaseOptions Leases = new() { Lifetime = TimeSpan.FromSeconds(4) };

    private readonly VirtualCluster test = new(AddNode, failOnExceptions: false);
    private readonly List<OwnedPartition> started = [], running = [], overlaps = [];
    private readonly object process;
    private readonly SimulatedClient other;

    protected WorkerTests(bool isRemote)
    {
        process = isRemote ? test.Cluster.AddClient("a", AddClient) : test.Follower;
        other = test.Cluster.AddClient("b", AddClient);
    }

    private SimulatedCluster Cluster => test.Cluster;

    private HealthReportEntry Health =>
        test.Call(process, (HealthCheckService health) => health.CheckHealthAsync()).Entries["raft-workers"];

    private string Owners => string.Concat(running.Select(partition => partition.Owner.Value).Order());

    public void Dispose()
    {
        test.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Join_moves_only_its_share_and_all_see_the_members_and_owners()
    {
        var group = StartBoth();

        Assert.Equal(6, started.Count);
        Assert.Equal(["a", "b"], GetFirst(group.Members).Select(member => member.Value).Order());
        Assert.Equal(running.OrderBy(partition => partition.Number), GetFirst(group.Owners));
    }

    [Fact]
    public void Graceful_stop_hands_over_at_once()
    {
        StartBoth();

        Apply(Cluster.Stop, Cluster.Stop);

        Expect("bbbb", after: 0.2);
    }

    [Fact]
    public void Worker_that_is_cut_off_stops_before_the_next_starts_and_joins_again_later()
    {
        StartBoth();

        Apply(Cluster.Network.IsolateNode, Cluster.Isolate);

        Expect("bbbb", after: 4.4);
        Cluster.Network.HealAll();
        Expect("aabb", after: 4);
    }

    [Fact]
    public void Paused_worker_has_lower_tokens_and_stops_when_it_continues()
    {
        StartBoth();
        var (pause, old) = (TimeSpan.FromSeconds(5), running.FindAll(partition => partition.Owner.Value == "a"));

        Apply(node => Cluster.Pause(node, pause), client => Cluster.Pause(client, pause));
        test.Advance(5.001);

        Assert.Equal("bbbb", Owners);
        Assert.True(overlaps.Min(partition => partition.FencingToken) > old.Max(partition => partition.FencingToken));
    }

    [Fact]
    public void Change_of_the_leader_moves_nothing()
    {
        StartBoth();
        test.Advance(2);

        Cluster.PowerOff(test.Leader);

        Expect("aabb", after: 6);
        Assert.Equal(6, started.Count);
    }

    [Fact]
    public void Work_that_is_slow_to_stop_keeps_its_partition_and_is_reported()
    {
        Run(process, Join(process), stopSeconds: 12);
        Run(other, Join(other));

        Expect("aaaa", after: 11);
        Assert.Contains(test.Lines, line => line.Contains("does not end", StringComparison.Ordinal));
        Assert.Equal(HealthStatus.Degraded, Health.Status);
        Expect("aabb", after: 1);
    }

    [Fact]
    public void Member_gets_partitions_only_while_it_has_work()
    {
        using var cancellation = new CancellationTokenSource();
        var group = Join(process);
        Run(other, Join(other));
        Expect("bbbb");

        var work = Run(process, group, cancellationToken: cancellation.Token);
        Expect("aabb");
        Invoke(cancellation.CancelAsync);

        Expect("bbbb");
        Assert.True(work.IsCompletedSuccessfully);
    }

    [Fact]
    public void Task_that_fails_starts_again_with_growing_backoffs_and_disturbs_no_other_partition()
    {
        var (group, starts) = (Join(process), new int[4]);

        Invoke(() => group.RunWhileOwnerAsync((partition, _) =>
            ++starts[partition.Number] < 5 && partition.Number == 2 ? throw new FormatException() : Task.CompletedTask));

        test.Advance(10);
        Assert.Equal([1, 1, 4, 1], starts);
        Assert.Contains("partition 2 has failed", Health.Description, StringComparison.Ordinal);
        test.Advance(10);
        Assert.Equal(HealthStatus.Healthy, Health.Status);
    }

    [Fact]
    public void Partition_that_moves_during_its_backoff_starts_at_the_end_of_that()
    {
        var group = Join(process);
        Invoke(() => group.RunWhileOwnerAsync((_, _) => throw new FormatException()));
        test.Advance(2);

        Run(other, Join(other));

        Expect("", after: 0.4);
        Expect("bb", after: 0.4);
    }

    [Fact]
    public void Work_that_completes_is_not_started_again()
    {
        var (group, numbers) = (Join(process), new List<int>());

        Invoke(() => group.WhileOwner(partition => Observable.Return(partition.Number)).Subscribe(numbers.Add));
        test.Advance(1);
        Run(other, Join(other));

        Expect("bb");
        Assert.Equal([0, 1, 2, 3], numbers);
    }

    [Fact]
    public void Observable_work_is_forwarded_until_the_member_leaves()
    {
        using var source = new Subject<int>();
        var (group, values) = (Join(process, partitions: 1), new List<int>());
        Invoke(() => group.WhileOwner(_ => source.StartWith(7)).Subscribe(values.Add, () => values.Add(-1)));
        test.Advance(1);

        var left = Invoke(() => group.DisposeAsync().AsTask());
        test.Advance(0.2);

        Assert.Equal([7, -1], values);
        Assert.Equal((true, false), (left.IsCompletedSuccessfully, source.HasObservers));
        Assert.Empty(GetFirst(test.Use(process, (RaftWorkers workers) => workers.ObserveMembers("g"))));
    }

    [Fact]
    public void Invalid_arguments_are_refused_at_once()
    {
        var (workers, tooLong) = (test.Use(process, (RaftWorkers own) => own), new string('é', 129));

        Assert.All(["", tooLong, "\uD800"], name => Assert.Contains("1 to 256 bytes", GetError(() => workers.Join(name))));
        Assert.All([-1, 4_097], count => Assert.Contains("use 0 to 4096", GetError(() => workers.Join("g", count))));
        Assert.Contains("at most 256 bytes", GetError(() => workers.Join("g", 1, tooLong)));
        Assert.Throws<InvalidOperationException>(() => Join(process, partitions: 0).WhileOwner(Observable.Return));

        static string GetError(Action call) => Assert.Throws<ArgumentException>(call).Message;
    }

    internal static void AddNode(IServiceCollection services) => services.AddRaft(_ => { }).AddWorkers(Leases);

    internal static void AddClient(IServiceCollection services) => services.AddRaftClient(_ => { }).AddWorkers(Leases);

    private WorkerGroup StartBoth()
    {
        var group = Join(process);
        Run(process, group);
        Run(other, Join(other));
        Expect("aabb");
        return group;
    }

    private WorkerGroup Join(object at, int partitions = 4) =>
        test.Use(at, (RaftWorkers workers) => workers.Join("g", partitions, at == other ? "b" : "a"));

    private Task Run(object at, WorkerGroup group, double stopSeconds = 0.05, CancellationToken cancellationToken = default)
    {
        var work = test.Use(at, (TimeProvider time) => group.RunWhileOwnerAsync(async (context, stop) =>
        {
            var partition = new OwnedPartition { Number = context.Number, FencingToken = context.FencingToken, Owner = group.Self };
            if (running.Exists(earlier => earlier.Number == partition.Number)) overlaps.Add(partition);
            started.Add(partition);
            running.Add(partition);
            await Task.Delay(Timeout.InfiniteTimeSpan, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromSeconds(overlaps is [] ? stopSeconds : 0), time, CancellationToken.None);
            running.Remove(partition);
        }, cancellationToken));
        test.Advance(0.5);
        return work;
    }

    private void Expect(string owners, double after = 0.5)
    {
        test.Advance(after);
        Assert.Equal(owners, Owners);
        Assert.Empty(overlaps);
    }

    private void Apply(Action<NodeId> toNode, Action<SimulatedClient> toClient)
    {
        if (process is NodeId node) toNode(node);
        else toClient((SimulatedClient)process);
    }

    private T Invoke<T>(Func<T> call) => test.Use(process, (RaftWorkers _) => call());

    private T GetFirst<T>(IObservable<T> values) => test.Call(process, async (RaftWorkers _) => await values.FirstAsync());
}
