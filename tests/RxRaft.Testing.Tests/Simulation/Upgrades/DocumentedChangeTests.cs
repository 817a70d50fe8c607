using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Every change that upgrades.md describes, through all its releases, with rollbacks, keys and new members.</summary>
public sealed class DocumentedChangeTests
{
    private static readonly DocumentedChange[] All = [.. DocumentedChanges.Table, .. DocumentedChanges.Paragraph, .. ProtobufChanges.Table];

    public static TheoryData<string> Names => [.. All.Select(change => change.Name)];

    [Fact]
    public void Every_change_on_the_page_has_a_test()
    {
        var page = File.ReadAllText(Path.Combine(TestFiles.GetDirectory("../../src/docs/guides"), "upgrades.md"));
        var section = page.Split("| Change |")[1];
        var rows = section.Split('\n').Skip(2).TakeWhile(line => line.StartsWith('|')).Select(row => row.Split('|')[1].Trim());

        Assert.Equal(rows, DocumentedChanges.Table.Select(change => change.Quote).Distinct());
        Assert.Equal(rows, ProtobufChanges.Table.Select(change => change.Quote).Distinct());
        Assert.All(
            DocumentedChanges.Paragraph, change => Assert.Contains(change.Quote, section.Replace('\n', ' '), StringComparison.Ordinal));
    }

    /// <summary>By default, such a cluster would take no snapshot, and keep its whole log.</summary>
    [Theory, MemberData(nameof(Names))]
    [Trait(Category.Name, Category.Slow)]
    public void Change_works_in_a_cluster_that_is_idle_at_the_new_level(string name) => Run(name, SnapshotPolicy.Default, isIdle: true);

    [Theory, MemberData(nameof(Names)), Trait(Category.Name, Category.Slow)]
    public void Change_works_with_commands_at_every_step(string name) => Run(name, SnapshotPolicy.Default, isIdle: false);

    [Theory, MemberData(nameof(Names)), Trait(Category.Name, Category.Slow)]
    public void Change_works_with_frequent_snapshots(string name) => Run(name, new() { Entries = 7, TrailingEntries = 2 }, isIdle: false);

    private static void Run(string name, SnapshotPolicy snapshots, bool isIdle)
    {
        var change = All.Single(change => change.Name == name);
        using var rollout = new Rollout(change, snapshots);
        rollout.SendCommands();
        foreach (var (previous, next) in change.Releases.Zip(change.Releases.Skip(1)))
        {
            if (change.NeedsManualSnapshots && next == change.Releases[^1]) rollout.TakeSnapshots();
            foreach (var (node, release) in new[] { (S1, next), (S1, previous), (S1, next), (S2, next), (S3, next) })
            {
                rollout.Deploy(node, release);
                if (node != S3) rollout.SendCommands();
                if (!isIdle) rollout.AddMemberForAMoment(release);
            }

            rollout.WaitForSnapshotsAt(next.MaxFeatureLevel);
            if (!isIdle) rollout.SendCommands();
            rollout.AddMemberForAMoment(next);
            if (next == change.Releases[^1]) rollout.SendCommands();
            rollout.Deploy(S2, next);
        }

        rollout.WaitForComparison();
    }

    /// <summary>A cluster of three, and what its clients know. Any alarm that the page does not announce fails the test.</summary>
    private sealed class Rollout : IDisposable
    {
        private static readonly NodeId[] Voters = [S1, S2, S3];
        private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(400);

        private readonly DocumentedChange change;
        private readonly SimulatedCluster cluster;
        private readonly Dictionary<NodeId, IRelease> releases = [];
        private readonly List<(string Key, long Count, int Level)> keys = [];
        private readonly List<string> alarms = [];
        private ulong lastNode = 3;
        private int commandCount;
        private long count;
        private bool hasRunLastRelease;

        public Rollout(DocumentedChange change, SnapshotPolicy snapshots)
        {
            this.change = change;
            var options = SimulatedClusterOptions.Create(3, seed: 1) with
            {
                NewMembers = [.. Enumerable.Range(4, 12).Select(id => new NodeId((ulong)id))],
                Protocol = ProtocolOptions.Paper with { Snapshots = snapshots, StateCheckInterval = CheckInterval },
            };
            cluster = new(options, new HistoricalScheduler());
            cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(step => step.Transition.Reasons).OfType<Reason.AlarmRaised>()
                .Where(raised => raised.Alarm.Kind != AlarmKind.IdentityRejected)      // of a member that was removed
                .Where(raised => raised.Alarm.Kind != AlarmKind.StateDiverged || !MayDiffer)
                .Subscribe(raised => alarms.Add(raised.Alarm.Message));
            foreach (var node in Voters) Start(node, change.Releases[0]);
        }

        private bool MayDiffer => change.DropsMember && hasRunLastRelease && releases[S1] != change.Releases[^1];

        /// <summary>Restarts a node, and then checks its state and its stored results.</summary>
        public void Deploy(NodeId node, IRelease release)
        {
            // A node that will replay its log gets the time to store the digest with which it checks that replay.
            cluster.RunFor(TimeSpan.FromSeconds(1.1));
            Start(node, release);
            Check(node);
        }

        /// <summary>Each node sends a command with a key, and one without.</summary>
        public void SendCommands()
        {
            foreach (var node in Voters)
            {
                var level = cluster.GetState(node).CommittedMetadata.FeatureLevel;
                var key = $"key {commandCount}";
                if (Send(node, key)) keys.Add((key, count, level));
                Send(node, key: null);
            }

            commandCount++;     // so that the next keys get other commands
        }

        public void AddMemberForAMoment(IRelease release)
        {
            var node = new NodeId(++lastNode);
            Start(node, release);
            ChangeMembership(leader => leader.Operators.TryAddMember(node));
            Check(node);
            ChangeMembership(leader => leader.Operators.TryRemoveMember(node));
            cluster.PowerOff(node);
        }

        public void TakeSnapshots()
        {
            foreach (var node in Voters) Assert.IsType<RequestOutcome.Done>(cluster.Await(cluster[node].Operators.TryTakeSnapshot()));
        }

        public void WaitForSnapshotsAt(int level) => Assert.True(
            cluster.TryRunUntil(_ => Voters.All(node => cluster[node].Status.SnapshotFeatureLevel == level), TimeSpan.FromSeconds(5)),
            $"no snapshots at level {level}");

        public void WaitForComparison() => cluster.RunFor(1.5 * CheckInterval);

        public void Dispose()
        {
            cluster.Dispose();
            Assert.True(alarms.Count == 0, alarms.FirstOrDefault());        // it explains any other failure, so it may replace that
        }

        private void Start(NodeId node, IRelease release)
        {
            releases[node] = release;
            hasRunLastRelease |= release == change.Releases[^1];
            cluster.Redeploy(node, () => release.InstallOn(cluster, node));
        }

        /// <summary>A change of the feature level may be in progress, so it tries again.</summary>
        private void ChangeMembership(Func<RaftNode, Task<RequestOutcome>> request)
        {
            var outcome = cluster.Await(request(cluster[cluster.Leader!.Value]));
            if (outcome is RequestOutcome.Rejected { Cause: RejectionCause.ChangeInProgress })
            {
                cluster.RunFor(TimeSpan.FromMilliseconds(50));
                outcome = cluster.Await(request(cluster[cluster.Leader!.Value]));
            }

            Assert.Equal(new RequestOutcome.Done(), outcome);
        }

        /// <returns>False if the command has thrown, or needs a higher level.</returns>
        private bool Send(NodeId node, string? key)
        {
            try
            {
                var next = releases[node].Propose(cluster, node, commandCount++, key);
                Assert.True(next > count, $"{node} counts {next} after {count}");
                count = next;
                return true;
            }
            catch (Exception failure) when (failure is CommandFailedException
                or RaftRequestException { Cause: RejectionCause.UnsupportedFeatureLevel })
            {
                return false;
            }
        }

        private void Check(NodeId node)
        {
            foreach (var (key, expected, level) in keys.Take(1).Concat(keys.TakeLast(1)))
            {
                try
                {
                    Assert.Equal(expected, releases[node].Propose(cluster, node, number: 0, key));
                }
                catch (ResultLostException) when (change.LosesResults && level == 1 && releases.ContainsValue(change.Releases[^1]))
                {
                    // The count below shows that the command was not applied again.
                }
            }

            Assert.Equal(count, releases[node].ReadCount(cluster, node));
        }
    }
}
