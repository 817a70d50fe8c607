using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>
/// Clients send commands during random faults. Their results are linearizable, all nodes have the same states, and the cluster
/// commits again soon after the last fault.
/// </summary>
public sealed class ChurnTests : ChurnCampaign
{
    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Clients_see_linearizable_results_during_isolations_and_crashes(string network) =>
        Run(network, hasOperatorActions: false, options => options);
}

/// <summary>The same with frequent snapshots, sent in small chunks.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class SnapshotChurnTests : ChurnCampaign
{
    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Clients_see_linearizable_results_while_snapshots_are_installed(string network)
    {
        var installedSnapshots = Run(network, hasOperatorActions: false, UseSmallSnapshots);

        Assert.True(installedSnapshots > CampaignSeeds.Count / 4, $"only {installedSnapshots} snapshots were installed");
    }
}

/// <summary>The same with membership changes and leadership transfers.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class MembershipChurnTests : ChurnCampaign
{
    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Clients_see_linearizable_results_during_membership_changes(string network)
    {
        var installedSnapshots = Run(network, hasOperatorActions: true, options => UseSmallSnapshots(options) with
        {
            NewMembers = [.. Enumerable.Range(options.Configuration.Members.Count + 1, 2).Select(id => new NodeId((ulong)id))],
        });

        Assert.True(installedSnapshots > CampaignSeeds.Count / 4, $"only {installedSnapshots} snapshots were installed");
        Assert.True(ConfigurationChanges > CampaignSeeds.Count, $"only {ConfigurationChanges} configuration changes");
    }
}

/// <summary>The common part of the churn tests. They are separate classes so that they run in parallel.</summary>
public abstract class ChurnCampaign
{
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The number of configurations that leaders appended.</summary>
    protected int ConfigurationChanges { get; private set; }

    /// <returns>The number of installed snapshots.</returns>
    private protected int Run(string network, bool hasOperatorActions, Func<SimulatedClusterOptions, SimulatedClusterOptions> configure)
    {
        var kinds = FaultSet.Basic.With(Faults.MemberChange, hasOperatorActions).With(Faults.LeadershipTransfer, hasOperatorActions);
        var (installedSnapshots, answers) = (0, 0);
        Campaign.RunEachSeed(network, (store, random) =>
        {
            using var subscription = store.Cluster.Events.Subscribe(currentEvent =>
            {
                if (currentEvent is not SimulationEvent.Stepped(_, _, var before, var step)) return;
                installedSnapshots += step.Reasons.Exists(reason => reason is Reason.SnapshotInstalled) ? 1 : 0;
                ConfigurationChanges += step.State.Role is Role.Leader && !step.State.Configuration.Equals(before.Configuration) ? 1 : 0;
            });
            var faultInjector = new FaultInjector(store.Cluster, random, kinds);
            store.StartAndAwaitLeader();
            var workload = new WorkloadClients<StringMap>(store, Workloads.KeyValue, random)
                .StartClients(4);

            faultInjector.Inject(stepCount: 12);
            faultInjector.StopFaults();
            WaitForCommit(store);
            workload.StopClients();

            store.WaitUntilCaughtUp();
            var result = workload.CheckLinearizability();
            Assert.True(
                result is LinearizabilityResult<ICommand<StringMap>, object?>.Linearizable, $"seed {store.Cluster.Seed}: {result}");
            answers += workload.AnswerCount;
        }, configure);

        Assert.True(answers > 5 * CampaignSeeds.Count, $"only {answers} answers");
        return installedSnapshots;
    }

    private protected static SimulatedClusterOptions UseSmallSnapshots(SimulatedClusterOptions options) => options with
    {
        Protocol = options.Protocol with
        {
            Snapshots = new SnapshotPolicy { Entries = 8, Bytes = 2_000, TrailingEntries = 2 },
            Limits = new Limits { SnapshotChunkBytes = 60, MaxInflightChunks = 3 },
        },
    };

    /// <summary>Sends one command to every leader until one is committed.</summary>
    /// <remarks>A pending transfer or membership change may still replace the leader, so the first one may not answer.</remarks>
    private static void WaitForCommit(KeyValueCluster store)
    {
        var requests = NodeMap.Empty<Task<Option<string>>>();
        store.ExpectWithin(cluster =>
        {
            cluster.Leader.IfSome(leader =>
                requests = requests.ContainsKey(leader) ? requests : requests.Add(leader, store.Append(leader, "end", ".")));
            return requests.Values.Any(request => request.IsCompletedSuccessfully);
        }, RecoveryTimeout, "commit after the last fault");
    }
}
