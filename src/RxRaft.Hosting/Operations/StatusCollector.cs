using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Describes a node, and combines that with the reports of the other members.</summary>
internal sealed class StatusCollector(RunningNode running, RaftOptions options, NodeHistory history, TimeProvider time)
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The name of the cluster.</summary>
    public string Cluster => options.Cluster;

    private IPeerRequests Peers => running.Resources.Peers;

    private NodeState ShownState => running.Node.Runtime.Observers.ShowToUsers(running.Node.State);

    /// <summary>The problem of a node that has stopped or halted. The rest of its status is its last state.</summary>
    public static string DescribeStopped(NodeId node) => $"{node} has stopped: see its log";

    /// <summary>Asks all peers for their status.</summary>
    public async Task<ClusterStatus> CollectAsync(CancellationToken cancellationToken) =>
        Combine(await AskAllAsync(new(OperatorRequest.Status), cancellationToken).ConfigureAwait(false));

    /// <summary>Asks all peers whether they are available.</summary>
    /// <returns>Null if there is no leader.</returns>
    public async Task<FailureTolerance?> CollectToleranceAsync(CancellationToken cancellationToken) =>
        AvailabilityReport.Combine(await AskAllAsync(new(OperatorRequest.Status), cancellationToken).ConfigureAwait(false));

    /// <summary>Asks all peers for their status and their history.</summary>
    public async Task<(ClusterStatus Status, ClusterHistory History)> CollectWithHistoryAsync(CancellationToken cancellationToken)
    {
        var replies = await AskAllAsync(new(OperatorRequest.Status, WithHistory: true), cancellationToken).ConfigureAwait(false);
        var histories = replies.All.Select(reply => reply.History).OfType<HistoryReport>();
        return (Combine(replies), ClusterHistory.Merge(history.Samples, [.. histories]));
    }

    /// <returns>Null if the peer does not answer in time.</returns>
    public async Task<ClusterStatus?> RequestReportAsync(NodeId peer, CancellationToken cancellationToken) =>
        (await AskAsync(peer, new(OperatorRequest.Status), cancellationToken).ConfigureAwait(false)).Reply?.Status;

    /// <summary>Answers a request for the status.</summary>
    public OperatorReply CreateReply(OperatorRequest request) =>
        new(Status: GetOwnReport(), History: request.WithHistory ? history.CreateReport() : null)
        {
            Availability = AvailabilityReport.Of(ShownState),
        };

    private async Task<StatusReplies> AskAllAsync(OperatorRequest request, CancellationToken cancellationToken)
    {
        var peers = Peers.Addresses.Keys.Where(peer => peer != running.Node.Id);
        var answers = await Task.WhenAll(peers.Select(peer => AskAsync(peer, request, cancellationToken))).ConfigureAwait(false);
        var own = CreateReply(request);
        var ofCluster = answers.Select(answer => answer.Reply).OfType<OperatorReply>()
            .Where(reply => reply.Status is { } report && !AreOfDifferentClusters(own.Status!.Node, report.Node));
        var late = NodeSet.From(answers.Where(answer => answer.IsLate).Select(answer => answer.Peer));
        return new([own, .. ofCluster], late, ShownState.Options.MaxElectionTimeout);
    }

    /// <remarks>The members come from the leader, because only it knows their lag.</remarks>
    private static ClusterStatus Combine(StatusReplies replies)
    {
        var reports = replies.All.Select(reply => reply.Status!).ToList();
        var best = replies.Best;
        var tolerance = AvailabilityReport.Combine(replies);
        return best.Status! with
        {
            Node = reports[0].Node,
            Members = [.. best.Status.Members.Select(member => member with
            {
                Node = reports.Find(report => report.Node.Id == member.Id)?.Node,
                IsAvailable = tolerance?.IsAvailable(new(member.Id)) == true,
                IsSlow = replies.IsSlow(new(member.Id)),
            })],
            FailureTolerance = tolerance?.Current,
            MaxFailureTolerance = tolerance?.Max,
            ToleranceDescription = tolerance?.Describe(),
            Clients = ClientStatuses.Combine(reports.SelectMany(report => report.Clients)),
            StateDescription = DescribeStates([.. reports.Select(report => report.Node)]),
            KeyDescription = DescribeKeys(best.Status.Node),
        };
    }

    private static string? DescribeKeys(NodeReport node)
    {
        var ages = node.OldestKeySeconds.OrderBy(age => age.Key, StringComparer.Ordinal).Select(age => $"{age.Key} {FormatAge(age.Value)}");
        return node.OldestKeySeconds.Count == 0 ? null : $"Age of the oldest idempotency key: {string.Join(", ", ages)}";

        static string FormatAge(double seconds) => TimeSpan.FromSeconds(seconds) switch
        {
            { TotalDays: >= 2 and var days } => TextFormat.Invariant($"{days:0.0} days"),
            { TotalHours: >= 2 and var hours } => TextFormat.Invariant($"{hours:0.0} h"),
            var age => TextFormat.Invariant($"{age.TotalMinutes:0.0} min"),
        };
    }

    private static string? DescribeStates(NodeReport[] nodes)
    {
        if (nodes.MinBy(node => node.StateRoomBytes) is not { StateRoomBytes: { } room } fullest) return null;

        var sizes = fullest.StateBytes.OrderByDescending(size => size.Value).Select(size => $"{size.Key} {TextFormat.Bytes(size.Value)}");
        var admission = nodes.Max(node => node.AdmissionSeconds) is { } seconds
            ? TextFormat.Invariant($"; all commands are admitted for another {seconds:0} s")
            : "";
        return $"State at S{fullest.Id}: {string.Join(", ", sizes)}; "
            + (room > 0 ? $"room for {TextFormat.Bytes(room)} more" : "full") + admission;
    }

    private async Task<(NodeId Peer, OperatorReply? Reply, bool IsLate)> AskAsync(
        NodeId peer, OperatorRequest request, CancellationToken cancellationToken)
    {
        using var timeout = new LinkedTimeout(ReportTimeout, time, cancellationToken);
        try
        {
            return (peer, await request.SendAsync(Peers, peer, timeout.Token).ConfigureAwait(false), IsLate: false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (peer, Reply: null, IsLate: true);
        }
    }

    /// <summary>Returns what this node knows without asking.</summary>
    public ClusterStatus GetOwnReport()
    {
        var state = ShownState;
        var metadata = state.Configuration.Metadata;
        var leader = state.LeaderId.Case is NodeId id ? id.Value : (ulong?)null;
        return new()
        {
            Cluster = options.Cluster,
            Leader = leader,
            Term = state.CurrentTerm.Value,
            FeatureLevel = metadata.FeatureLevel,
            LibraryLevel = metadata.LibraryLevel,
            ErasureIndex = metadata.ErasureIndex.Value,
            Node = DescribeNode(state),
            Members = [.. state.Configuration.Members.Select(member => DescribeMember(state, member))],
            UpgradeDescription = state.LastLog == LogPosition.Zero ? null : UpgradeText.DescribeProgress(state).Case as string,
            Clients = ClientStatuses.Describe(running.Resources.Clients),
        };
    }

    /// <remarks>The handshake does not exclude that: a node that was blank then may have joined another cluster since.</remarks>
    private static bool AreOfDifferentClusters(NodeReport own, NodeReport other) =>
        own.ClusterIdentity != other.ClusterIdentity && HasJoined(own) && HasJoined(other);

    private static bool HasJoined(NodeReport node) => node.LastIndex > 0 && node.ClusterIdentity != ClusterIdentity.None;

    private MemberStatus DescribeMember(NodeState state, NodeId member)
    {
        var commit = state.CommitIndex.Value;
        var match = (state.Role as Role.Leader)?.Followers.Find(member).Match(progress => progress.MatchIndex.Value, commit);
        var address = state.Configuration.Metadata.Addresses.Find(member).Case as string ?? Peers.Addresses.GetValueOrDefault(member);
        return new()
        {
            Id = member.Value,
            Address = address,
            IsVoter = state.Configuration.IsVoter(member),
            Lag = match > commit ? 0 : commit - match,
            LastContactSeconds = member == state.Self ? 0 : Peers.GetSilence(member)?.TotalSeconds,
        };
    }

    private NodeReport DescribeNode(NodeState state) => new()
    {
        Id = state.Self.Value,
        Role = state.Role.Name,
        CanVote = state.IsVoter,
        LeaderPriority = state.Options.LeaderPriority,
        IsChosenLeader = state.Role is Role.Leader && state.Preference.IsChosen,
        ClusterIdentity = state.Identity.Info.Cluster,
        DiskId = $"{state.Identity.Info.Disk}",
        LastTerm = state.LastLog.Term.Value,
        LastIndex = state.LastLog.Index.Value,
        CommitIndex = state.CommitIndex.Value,
        AppliedIndex = state.LastApplied.Value,
        LogEntries = state.LastLog.Index.Value - state.Log.Base.Index.Value,
        LogBytes = state.Log.Size - state.Log.GetSizeUpTo(state.Log.Base.Index),
        SnapshotIndex = state.Snapshot.LastIncluded.Index.Value,
        SnapshotBytes = state.Snapshot.Size,
        ErasedIndex = ErasureProgress.GetErasedIndex(running).Value,
        StateBytes = (state.Space.Sizes?.StateMachines ?? [])
            .ToDictionary(size => ClientPermissions.GetName(size.StateMachine), size => size.Bytes),
        OldestKeySeconds = running.Node.Machines.GetOldestKeyAges()
            .ToDictionary(oldest => ClientPermissions.GetName(oldest.MachineName), oldest => oldest.Age.TotalSeconds),
        StateRoomBytes = StateQuota.GetRoom(state),
        AdmissionSeconds = StateQuota.GetAdmissionTime(state)?.TotalSeconds,
        SnapshotFeatureLevel = Math.Max(1, state.Snapshot.Configuration.Metadata.FeatureLevel),
        DiskLatencySeconds = running.Storage.Latency.TotalSeconds,
        MaxFeatureLevel = state.Identity.Info.GetMaxFeatureLevel(StateMachineLevel.Main),
        StateMachines = state.Identity.Info.StateMachines
            .Where(machine => machine.Name != StateMachineLevel.Main)
            .Select(machine => new StateMachineStatus
            {
                Name = machine.Name,
                FeatureLevel = state.Configuration.Metadata.GetFeatureLevel(machine.Name),
                SnapshotFeatureLevel = Math.Max(1, state.Snapshot.Configuration.Metadata.GetFeatureLevel(machine.Name)),
                MaxFeatureLevel = machine.MaxFeatureLevel,
            }).ToValueList(),
        Version = ProgramVersion.OfLibrary,
        ApplicationVersion = ProgramVersion.OfApplication,
        Alarms = [.. state.Alarms.Map(alarm => $"{alarm.Kind}")],
        Problem = running.Node.Completion.IsCompleted ? DescribeStopped(state.Self)
            : !RaftHealthCheck.MayServe(state) ? QuorumLoss.Describe(state).IfNone(running.Node.DescribeDelay)
            : IsIntendedLearner(state) && state.Alarms.IsEmpty ? null
            : RaftHealthCheck.FindProblem(state, running.Storage.CurrentWriteDuration, options.Health).Case as string,
    };

    /// <summary>Whether the node is a learner that does not ask to become a voter.</summary>
    private static bool IsIntendedLearner(NodeState state) => !state.IsVoter && state.Identity.Discovery.Deadline == MonotonicTime.Never;
}
