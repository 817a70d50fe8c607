using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The Raft algorithm as a pure function: it maps a node's state and one input to a transition.</summary>
[Experimental("RXRAFT001")]
public static class Raft
{
    /// <summary>Creates the first state of a node, and its first effects.</summary>
    /// <param name="self">The id of this node.</param>
    /// <param name="listedMembers">
    /// The nodes with which a blank node bootstraps a cluster, or which it asks to be added. Empty to wait for an operator.
    /// </param>
    /// <param name="settings">Must be valid, see <see cref="ProtocolOptions.FindProblems()"/>.</param>
    /// <param name="recovered">The state from storage; <see cref="PersistentState.Empty"/> if the storage is new.</param>
    /// <param name="startId">A random number, different at each start of each node. Disk ids and cluster identities come from it.</param>
    /// <param name="address">Where other nodes can reach this one; null if that is unknown.</param>
    /// <param name="maxLibraryLevel">The highest library level of the node. A higher one only imitates a later version.</param>
    /// <param name="stateMachines">All state machines of the node. By default a main one at level 1.</param>
    /// <param name="contracts">The contracts of all levels of these state machines. By default the cluster records no contracts.</param>
    /// <param name="requiresCreation">See <see cref="IdentityState.RequiresCreation"/>.</param>
    /// <param name="build">See <see cref="NodeInfo.Build"/>.</param>
    /// <exception cref="InvariantViolationException">The library level of the log is too high, or the metadata is missing.</exception>
    public static Transition Boot(
        NodeId self, ClusterConfiguration listedMembers, ProtocolOptions settings, PersistentState recovered, ulong startId,
        string? address = null, int maxLibraryLevel = ClusterMetadata.MaxLibraryLevel,
        IReadOnlyList<StateMachineSupport>? stateMachines = null, IReadOnlyList<RecordedContract>? contracts = null,
        bool requiresCreation = false, uint build = 0)
    {
        var level = recovered.Log.Configuration.Metadata.LibraryLevel;
        Require(level <= maxLibraryLevel,
            $"a node understands the library level of its log; this one has {LibraryLevels.Describe(maxLibraryLevel)} "
            + $"and a log of level {level}, so it needs a newer version of RxRaft");
        Require(recovered.Metadata is not null || recovered.Log.Configuration.IsEmpty,
            "a storage keeps the Metadata of its writes; this one has returned a log without it");

        var stored = Recover(self, listedMembers, settings, recovered, newDisk: new(startId));

        // The entries up to a restore are committed. A copy without a quorum would otherwise show the state of its original.
        var committed = LogIndex.Max(stored.Snapshot.LastIncluded.Index, stored.Configuration.Metadata.RestoreIndex);
        var started = stored.ResetElectionDeadline() with
        {
            CommitIndex = committed,
            Identity = stored.Identity with
            {
                Contracts = contracts ?? ValueList<RecordedContract>.Empty,
                RequiresCreation = requiresCreation,
            },
        };
        var dropsDigest = !settings.CheckReplay && recovered.Metadata?.ReplayDigest is not null;
        return ReportStart(started, dropsDigest)
            .Then(now => Identification.OnStart(now, startId, maxLibraryLevel, stateMachines ?? NodeInfo.DefaultMachines, address))
            .Then(ResultChecks.OnStart, build)
            .WithDerivedEffects(before: stored);            // writes the new start, and restores the snapshot
    }

    /// <summary>Processes one input. This is a pure function, defined for every state and input.</summary>
    /// <param name="state">The node's state before the step.</param>
    /// <param name="input">The input. Its time must not be before <see cref="NodeState.Now"/>.</param>
    /// <exception cref="InvariantViolationException">
    /// There is a bug in RxRaft, or the storage or the network has delivered corrupt data. The caller must halt the node.
    /// </exception>
    public static Transition Step(NodeState state, Input input)
    {
        try
        {
            Require(input.At >= state.Now && input.ClockOffset >= state.Clock.Offset, "time never goes backwards");

            var now = SetClocks(state, input);
            var transition = now.IsEarlyTick(input) ? now.ToTransition() : ApplyRules(now, input);
            Invariants.Check(state, input, transition.State);           // Figure 3.2
            return transition.WithDerivedEffects(before: state);        // the write (§3.8), and committed entries to apply
        }
        catch (InvariantViolationException violation)
        {
            throw new InvariantViolationException(violation, $"at {state.Self} ({state.Role.Name} in {state.CurrentTerm}) on {input}");
        }
    }

    private static NodeState SetClocks(NodeState state, Input input) =>
        input.ClockOffset != state.Clock.Offset ? state with { Now = input.At, Clock = state.Clock with { Offset = input.ClockOffset } }
        : input.At != state.Now ? state with { Now = input.At }
        : state;

    private static Transition ReportStart(NodeState state, bool dropsDigest)
    {
        var started = new Reason.Started(state.Self, state.CurrentTerm, state.VotedFor, state.LastLog);
        var warnings = dropsDigest
            ? state.Options.Warnings.Add($"{nameof(ProtocolOptions.CheckReplay)} is false, so a changed rule can rewrite the stored data")
            : state.Options.Warnings;
        return warnings.Fold(
            state.WithReason(started), (transition, warning) => transition.WithReason(new Reason.SettingsWarning(warning)));
    }

    /// <summary>Returns the state before the start: a follower with what is in its storage, and nothing committed.</summary>
    private static NodeState Recover(
        NodeId self, ClusterConfiguration listedMembers, ProtocolOptions settings, PersistentState recovered, DiskId newDisk)
    {
        var log = recovered.Log;
        var metadata = recovered.Metadata ?? NodeMetadata.CreateBlank(newDisk);
        if (!settings.CheckReplay) metadata = metadata with { ReplayDigest = null };
        var identity = new IdentityState(metadata, new(listedMembers, Deadline: MonotonicTime.Zero), PromiseEnd: MonotonicTime.Zero);
        return new(
            self, recovered.CurrentTerm, recovered.VotedFor, log, CommitIndex: LogIndex.Zero, LastApplied: LogIndex.Zero,
            AppliedSize: log.GetSizeUpTo(log.Base.Index), DurableIndex: log.LastIndex, new Role.Follower(None), Now: MonotonicTime.Zero,
            LastLeaderContact: MonotonicTime.Zero, LastLeaderTerm: Term.Zero, LastLeaderRound: Round.Zero,
            ElectionDeadline: MonotonicTime.Zero, Round.Zero, CompactionState.Idle, ForwardedRequests.Empty,
            Randomness.For(settings.Seed ?? 0, self), settings, identity);
    }

    /// <summary>Applies the rule for an input, and then the rules that any change of the state or the time can trigger.</summary>
    private static Transition ApplyRules(NodeState before, Input input) => ApplyInput(before, input)
        .Then(Proposals.AnswerAbandonedRequests, before)
        .Then(Identification.AfterStep, before)
        .Then(ResultChecks.AfterStep, before)
        .Then(LeaderPreference.AfterStep, before)
        .Then(Compaction.AfterStep, before)
        .Then(SnapshotRepair.AfterStep)
        .Then(SnapshotRequests.AfterStep, input)
        .Then(WallClocks.AfterStep);

    private static Transition ApplyInput(NodeState state, Input input) => input switch
    {
        Input.Tick => OnTick(state),
        Input.Receive(var from, RaftMessage.ReadClock request) => WallClocks.OnReadClock(state, from, request),
        Input.Receive(var from, RaftMessage.ReadClockReply reply) => WallClocks.OnReadClockReply(state, from, reply),
        Input.Receive(var from, var message) => Identification.CheckSender(state, from, message, OnMessage),
        Input.ConnectionRefused(var peer) => EarlyElection.OnConnectionRefused(state, peer),
        Input.LinkBusy(var peer) => BusyLinks.OnLinkBusy(state, peer),
        Input.Persisted persisted => Election.OnPersisted(state, persisted)
            .Then(Commitment.OnPersisted, persisted.LastLog),
        Input.Propose(var proposals) when ApplyFailures.GivesNoAnswers(state) =>
            ApplyFailures.Reject(state, Proposal.Unpack(proposals).Map(proposal => proposal.Request)),
        Input.Read(var requests) when ApplyFailures.GivesNoAnswers(state) => ApplyFailures.Reject(state, requests),
        Input.Propose(var proposals) => Proposals.OnPropose(state, proposals),
        Input.Read(var requests) => LinearizableReads.OnRead(state, requests),
        Input.Bootstrap(var request) => Bootstrap.OnBootstrap(state, request),
        Input.TrustStorage(var request) => RestoredStorage.OnTrustStorage(state, request),
        Input.EndPause(var request, var pause) => Membership.OnEndPause(state, request, pause),
        Input.Erase(var request) => Membership.OnErase(state, request),
        Input.FinishUpgrade(var request) => Upgrades.OnFinishUpgrade(state, request),
        Input.UpgradeTried dryRun => Upgrades.OnUpgradeTried(state, dryRun),
        Input.StateMachineRequested(var name) => Upgrades.OnStateMachineRequested(state, name),
        Input.TakeSnapshot(var request) => SnapshotRequests.OnTakeSnapshot(state, request),
        Input.ForeignPeerFound(var peer) => Identification.OnForeignPeerFound(state, peer),
        Input.ReachabilityChanged(var unreachable) =>
            (state with { Availability = state.Availability with { Unreachable = unreachable } }).ToTransition(),
        Input.BeginShutdown(var request) => LeadershipTransfer.OnBeginShutdown(state, request),
        Input.ChangeMembership(var request, var change) => Membership.OnChangeMembership(state, request, change),
        Input.TransferLeadership(var request, var target) => LeadershipTransfer.OnTransferLeadership(state, request, target),
        Input.LeaderWorkChanged(var drainTimeout) => LeaderDrain.OnLeaderWorkChanged(state, drainTimeout),
        Input.DigestComputed computed => StateChecks.OnDigestComputed(state, computed),
        Input.ReplayDigestComputed(var digest) => StateChecks.StoreForReplay(state, digest),
        Input.ResultsHeld(var results) => ResultChecks.OnResultsHeld(state, results),
        Input.ResultsRead read => ResultChecks.OnResultsRead(state, read),
        Input.StoredResultsRead read => ResultChecks.OnStoredResultsRead(state, read),
        Input.ResultDiffers(var problem) => state.WithReason(new Reason.ResultDiffers(problem)),
        Input.StateMachineMeasured(var status) => LeaderFitness.NoteStall(state, StateMachineStalls.OnMeasured(state, status)),
        Input.StorageMeasured(var status) => SlowStorage.OnMeasured(state, status),
        Input.ProbeStorage => SlowStorage.OnProbeStorage(state),
        Input.WallClockChanged(var start) => WallClocks.OnWallClockChanged(state, start),
        Input.TimersDue due => TimerEntries.OnTimersDue(state, due),
        Input.AlarmChanged(var kind, var message) => LeaderFitness.NoteStall(state, state.SetAlarm(kind, message)),
        Input.ObserverFailed(var observable, var exception) => state.WithReason(new Reason.ObserverFailed(observable, exception)),
        Input.DamageChanged(var damage) => SnapshotRepair.OnDamageChanged(state, damage),
        Input.DiskSpaceChanged(var space) => SpaceShortage.OnDiskSpaceChanged(state, space),
        Input.StateSizesChanged(var sizes) => StateQuota.OnMeasured(state, sizes),
        Input.AdmitCommands(var request, var duration) => StateQuota.OnAdmitCommands(state, request, duration),
        Input.SnapshotChunkEnded result => SnapshotInstallation.OnChunkEnded(state, result),
        Input.Applied(var index) => Compaction.OnApplied(state, index),
        Input.ApplyStopped stopped => ApplyFailures.OnApplyStopped(state, stopped),
        Input.CommandFailed(var index, var problem) => state.WithReason(new Reason.CommandFailed(index, problem)),
        Input.ResultsDropped(var index, var problem) => state.WithReason(new Reason.ResultsDropped(index, problem)),
        Input.SnapshotTaken(var snapshot) => Compaction.OnSnapshotTaken(state, snapshot),
        Input.SnapshotFailed(var problem) => Compaction.OnSnapshotFailed(state, problem),
    };

    private static Transition OnTick(NodeState state) =>
        state.Now < state.RoleDeadline ? state.ToTransition() : OnDeadline(state);

    private static Transition OnDeadline(NodeState state) => state.Role switch
    {
        Role.Leader when state.Now >= state.Failover.AwaitedLeases.Deadline => LeaseHandover.OnDeadline(state).Then(OnTick),
        Role.Leader leader when state.HasLostQuorum(leader) && MembershipRollback.IsAllowed(state, leader) =>
            MembershipRollback.RollBack(state, leader).Then(OnTick),    // steps down unless the old quorum has answered
        Role.Leader leader when state.HasLostQuorum(leader) => LeaderLifecycle.StepDownWithoutQuorum(state, leader),
        Role.Leader leader => LeaderLifecycle.OnHeartbeatDue(state, leader).Then(StateChecks.StartCheckIfDue),
        Role.PreCandidate when state.Now < state.ElectionDeadline =>
            PreVotePhase.StartElectionIfWon(state).Then(EarlyElection.RequestPreVotes),
        Role.Candidate candidate when state.Now < state.ElectionDeadline => Election.ResendVoteRequests(state, candidate),
        Role.Follower or Role.PreCandidate or Role.Candidate =>
            AgreedTimeouts.UseAgreed(state).Then(PreVotePhase.OnElectionTimeout).Then(LeadershipTransfer.ExpireTransfer),
    };

    private static Transition OnMessage(NodeState state, NodeId from, RaftMessage message)
    {
        Require(message.Term.Value < ulong.MaxValue, "a term is below the largest 64-bit number");

        state = EarlyElection.ObserveSender(state, from, message);
        if (message is RaftMessage.Discover discover) return Discovery.OnDiscover(state, from, discover);
        if (message is RaftMessage.DiscoverReply discovered) return Discovery.OnDiscoverReply(state, from, discovered);

        // A pre-vote never changes the receiver's term (§9.6).
        if (message is RaftMessage.PreVote preVote)
            return PreVotePhase.OnPreVote(state, from, preVote).Then(Discovery.NotifyIfRemoved, from, preVote.Sender);
        if (message.Term == state.CurrentTerm) return Dispatch(state, from, message);
        if (message.Term < state.CurrentTerm) return Terms.OnStaleMessage(state, from, message);        // §3.3
        if (message is RaftMessage.RequestVote request && !Election.MayReplaceLeader(state, request))
            return Election.IgnoreVoteRequest(state, from, request);                                    // §4.2.3

        return Terms.AdoptTerm(state, from, message.Term).Then(Dispatch, from, message);                // §3.3
    }

    /// <summary>Handles a message of the current term.</summary>
    private static Transition Dispatch(NodeState state, NodeId from, RaftMessage message) => message switch
    {
        RaftMessage.PreVoteReply reply => PreVotePhase.OnPreVoteReply(state, from, reply),
        RaftMessage.RequestVote request => Election.OnRequestVote(state, from, request),
        RaftMessage.RequestVoteReply reply => Election.OnRequestVoteReply(state, from, reply),
        RaftMessage.AppendEntries request => FollowerReplication.OnAppendEntries(state, from, request),
        RaftMessage.AppendEntriesReply reply => Replication.OnAppendEntriesReply(state, from, reply),
        RaftMessage.InstallSnapshot request => SnapshotInstallation.OnInstallSnapshot(state, from, request),
        RaftMessage.InstallSnapshotReply reply => SnapshotInstallation.OnInstallSnapshotReply(state, from, reply),
        RaftMessage.TimeoutNow request => LeadershipTransfer.OnTimeoutNow(state, from, request),
        RaftMessage.ReadIndex request => LinearizableReads.OnReadIndex(state, from, request),
        RaftMessage.ReadIndexReply reply => LinearizableReads.OnReadIndexReply(state, from, reply),
        RaftMessage.ReportDigest report => StateChecks.OnDigest(state, from, report.Digest),
        RaftMessage.CompareResults request => ResultChecks.OnCompareResults(state, from, request),
        RaftMessage.CompareResultsReply reply => ResultChecks.OnCompareResultsReply(state, from, reply),
        RaftMessage.ShareResults shared => ResultChecks.OnShareResults(state, shared),
        RaftMessage.ReadClock or RaftMessage.ReadClockReply => throw Unreachable.Case(message),
        RaftMessage.Forward request => Proposals.OnForward(state, from, request),
        RaftMessage.ForwardReply reply => Proposals.OnForwardReply(state, from, reply),
        RaftMessage.PreVote => throw Unreachable.Case(message),         // OnMessage handles it for every term
        RaftMessage.Discover or RaftMessage.DiscoverReply or RaftMessage.SenderRejected => throw Unreachable.Case(message),
    };
}
