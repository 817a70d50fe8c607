using System.Linq;
using System.Reflection;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Describes a node, and combines that with the reports of the other members.</summary>
internal sealed class StatusCollector(RunningNode running, RaftOptions options)
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);
    private static readonly string Version = GetVersion(typeof(RaftNode).Assembly);
    private static readonly string ApplicationVersion = GetVersion(Assembly.GetEntryAssembly());

    /// <summary>The name of the cluster.</summary>
    public string Cluster => options.Cluster;

    /// <summary>Asks all peers. The members come from the leader, because only it knows their lag.</summary>
    public async Task<RaftStatus> CollectAsync(CancellationToken cancellationToken)
    {
        var peers = running.Transport.PeerAddresses.Remove(running.Node.Id).Keys;
        var answers = await Task.WhenAll(peers.Select(peer => RequestReportAsync(peer, cancellationToken))).ConfigureAwait(false);
        var own = GetOwnReport();
        var reports = answers.OfType<RaftStatus>().Where(report => !AreOfDifferentClusters(own.Node, report.Node)).Prepend(own).ToList();
        var best = reports.Where(report => report.Leader is not null).MaxBy(report => (report.Term, report.Leader == report.Node.Id))
            ?? reports.Find(report => report.Members.Count > 0) ?? own;
        return best with
        {
            Node = own.Node,
            Members = [.. best.Members.Select(member => member with { Node = reports.Find(report => report.Node.Id == member.Id)?.Node })],
        };
    }

    /// <returns>Null if the peer does not answer in time.</returns>
    public async Task<RaftStatus?> RequestReportAsync(NodeId peer, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ReportTimeout);
        try
        {
            var request = new OperatorRequest(OperatorRequest.Status);
            return (await request.SendAsync(running.Transport, peer, timeout.Token).ConfigureAwait(false))?.Status;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Returns what this node knows without asking.</summary>
    public RaftStatus GetOwnReport()
    {
        var state = running.Node.State;
        var metadata = state.Configuration.Metadata;
        var leader = state.LeaderId.Case is NodeId id && !running.Node.Completion.IsCompleted ? id.Value : (ulong?)null;
        return new(
            options.Cluster, leader, state.CurrentTerm.Value, metadata.FeatureLevel, metadata.LibraryLevel, DescribeNode(state),
            [.. state.Configuration.Members.AsEnumerable().Select(member => DescribeMember(state, member))]);
    }

    /// <remarks>The handshake does not exclude that: a node that was blank then may have joined another cluster since.</remarks>
    private static bool AreOfDifferentClusters(RaftNodeStatus own, RaftNodeStatus other) =>
        own.ClusterIdentity != other.ClusterIdentity && HasJoined(own) && HasJoined(other);

    private static bool HasJoined(RaftNodeStatus node) => node.LastIndex > 0 && node.ClusterIdentity != $"{ClusterIdentity.None}";

    private RaftMemberStatus DescribeMember(NodeState state, NodeId member)
    {
        var commit = state.CommitIndex.Value;
        var match = (state.Role as Role.Leader)?.Followers.Find(member).Match(progress => progress.MatchIndex.Value, commit);
        var address = state.Configuration.Metadata.Addresses.Find(member) || running.Transport.PeerAddresses.Find(member);
        return new(
            member.Value, address.Case as string, state.Configuration.IsVoter(member), Lag: match > commit ? 0 : commit - match,
            member == state.Self ? 0 : running.Transport.Operators.GetSilence(member)?.TotalSeconds, Node: null);
    }

    private RaftNodeStatus DescribeNode(NodeState state) => new()
    {
        Id = state.Self.Value,
        Role = TextFormat.Name(state.Role),
        CanVote = state.IsVoter,
        ClusterIdentity = $"{state.Identity!.Info.Cluster}",
        DiskId = $"{state.Identity.Info.Disk}",
        LastTerm = state.LastLog.Term.Value,
        LastIndex = state.LastLog.Index.Value,
        CommitIndex = state.CommitIndex.Value,
        AppliedIndex = state.LastApplied.Value,
        LogEntries = state.LastLog.Index.Value - state.Log.Base.Index.Value,
        LogBytes = state.Log.Size - state.Log.GetSizeUpTo(state.Log.Base.Index),
        SnapshotIndex = state.Snapshot.LastIncluded.Index.Value,
        SnapshotBytes = state.Snapshot.Size,
        DiskLatencySeconds = running.Storage.Latency.TotalSeconds,
        MaxFeatureLevel = state.Identity.Info.MaxFeatureLevel,
        Version = Version,
        ApplicationVersion = ApplicationVersion,
        Alarms = [.. state.Alarms.Map(alarm => $"{alarm.Kind}")],
        Problem = running.Node.Completion.IsCompleted ? $"{state.Self} has stopped: see its log"
            : !RaftHealthCheck.MayServe(state) ? QuorumLoss.Describe(state).IfNone(running.Node.DescribeDelay)
            : IsIntendedLearner(state) && state.Alarms.IsEmpty ? null
            : RaftHealthCheck.FindProblem(state, running.Storage.CurrentWriteDuration, options.Health).Case as string,
    };

    /// <summary>Whether the node is a learner that does not ask to become a voter.</summary>
    private static bool IsIntendedLearner(NodeState state) => !state.IsVoter && state.Identity!.Discovery.Deadline == MonotonicTime.Never;

    private static string GetVersion(Assembly? assembly) =>
        assembly?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";
}
