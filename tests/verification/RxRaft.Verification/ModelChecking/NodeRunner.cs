using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Runs actions at single nodes, and caches the results. All worker threads share one instance.</summary>
internal sealed class NodeRunner
{
    private const ulong FirstRequestNumber = 1000;
    private static readonly ClusterConfiguration.Simple EmptyConfiguration = new(NodeSet.Empty, NodeSet.Empty);
    private readonly CheckOptions options;
    private readonly ClockAbstraction clockAbstraction;
    private readonly ComponentTable<NodeComponent> nodes = new();
    private readonly ComponentTable<MessageComponent> messages = new();
    private readonly ConcurrentDictionary<UInt128, int> logIds = new();
    private readonly ConcurrentDictionary<ulong, ModelActionResult> actionResults = new();

    public NodeRunner(CheckOptions options)
    {
        this.options = options;
        clockAbstraction = new ClockAbstraction(options.Settings, options.Bounds.Transfers > 0, options.ModelRefusedConnections);
        InitialCluster = InitialCluster.Create(options);
        Symmetry = new NodeSymmetry(options.Nodes, options.UseSymmetryReduction && !options.DependsOnOrderOfIds);
        Symmetry.KeepPermutationsPreserving(FingerprintClusterDefinition);
        CommittedLogs = new CommittedLogProperties(
            Symmetry, options.InitialPersistentStates.Values.Fold(LogPosition.Zero, (latest, persistentState) =>
                persistentState.Log.Snapshot.LastIncluded.Index > latest.Index ? persistentState.Log.Snapshot.LastIncluded : latest));
    }

    public InitialCluster InitialCluster { get; }

    public NodeSymmetry Symmetry { get; }

    public CommittedLogProperties CommittedLogs { get; }

    /// <summary>Numbers of distinct states of single nodes, of distinct messages, and of distinct steps of single nodes.</summary>
    public (int Nodes, int Messages, int Steps) Counts => (nodes.Count, messages.Count, actionResults.Count);

    public NodeComponent GetNode(int id) => nodes[id];

    public MessageComponent GetMessage(int id) => messages[id];

    /// <summary>Returns the component for a node with this state, after removing time and randomness.</summary>
    public NodeComponent GetComponent(NodeState state, NodeDisks disks)
    {
        var normalized = clockAbstraction.Normalize(state);
        var (key, fingerprints) = Symmetry.ComputeFingerprints(fingerprint => fingerprint.Add(normalized, disks));
        var component = nodes.GetOrAdd(key, id => new NodeComponent(id, fingerprints, normalized, disks, GetLogId(normalized.Log)));
        RequireCompleteFingerprint(component.State.Identity, normalized.Identity);
        RequireCompleteFingerprint(component.State.Failover, normalized.Failover);
        return component;
    }

    /// <summary>Returns the result of an action at a node, from the cache if possible.</summary>
    public ModelActionResult GetActionResult(NodeComponent node, ActionKind kind, int argument)
    {
        var key = ((ulong)node.Id << 36) | ((ulong)kind << 32) | (uint)argument;
        return actionResults.TryGetValue(key, out var known)
            ? known
            : actionResults.GetOrAdd(key, ComputeActionResult(node, kind, argument));
    }

    /// <summary>Executes an action at a node without the cache, and returns all intermediate results.</summary>
    public StepRunner ExecuteAction(NodeComponent node, ActionKind kind, int argument)
    {
        if (IsRestart(kind)) return Boot(node.State.Self, node.Disks.Change(kind, argument));

        var state = kind == ActionKind.ExpireDeadline && (DeadlineKind)argument == DeadlineKind.Discovery
            ? ClockAbstraction.ExpireDiscoveryDeadline(node.State)
            : WithUniqueReadRound(node.State, kind, argument);
        var input = kind == ActionKind.RejectPreVote ? CreatePreVoteRejection(state, argument) : CreateInput(kind, argument);
        return GrantPreVotes(new StepRunner(state, node.Disks, options.Step).ProcessInput(input));
    }

    /// <summary>Grants all pre-votes immediately if pre-vote messages are not modelled.</summary>
    private StepRunner GrantPreVotes(StepRunner stepRunner)
    {
        foreach (var voter in options.ModelPreVoteMessages ? [] : stepRunner.State.GetOtherVoters())
            if (stepRunner.State is { Role: Role.PreCandidate { IsEarly: false } preCandidate } state && stepRunner.Violation.IsNone)
                stepRunner.ProcessInput(
                    CreateReplyOf(voter, state, new RaftMessage.PreVoteReply(state.CurrentTerm, preCandidate.Round, VoteGranted: true)));
        return stepRunner;
    }

    private Input.Receive CreatePreVoteRejection(NodeState receiver, int argument)
    {
        var rejection = CreatePreVoteRejection(argument, receiver.Self);
        return CreateReplyOf(rejection.From, receiver, rejection.Body);
    }

    /// <summary>Creates a reply that no node has sent. It passes the check of its sender, as that of the real voter would.</summary>
    private Input.Receive CreateReplyOf(NodeId voter, NodeState receiver, RaftMessage reply)
    {
        var identity = receiver.Identity;
        var known = identity.Stored.Peers.Find(voter).IfNone(() => InitialCluster.GetInfo(voter));
        var disk = receiver.Configuration.Metadata.Disks.Find(voter).IfNone(known.Disk);
        var sender = disk == known.Disk ? known : InitialCluster.GetInfo(voter) with { Disk = disk };
        return CreateReceive(voter, reply with { Sender = sender with { Cluster = identity.Info.Cluster } }, receiver.Now);
    }

    /// <summary>Creates the rejection of a pre-vote.</summary>
    /// <param name="argument">The argument of <see cref="ActionKind.RejectPreVote"/>.</param>
    /// <param name="to">The receiver.</param>
    public InflightMessage CreatePreVoteRejection(int argument, NodeId to) => new(Symmetry.Nodes[argument & 0xF], to,
        new RaftMessage.PreVoteReply(new Term((ulong)(argument >> 4)), Round.Zero, VoteGranted: false));

    /// <summary>Starts a node on its current disk.</summary>
    public StepRunner Boot(NodeId node, NodeDisks disks) => StepRunner.Boot(node, disks, options);

    /// <summary>Creates the input of the algorithm for an action that is neither a restart nor a rejected pre-vote.</summary>
    public Input CreateInput(ActionKind kind, int argument) => kind switch
    {
        ActionKind.Deliver or ActionKind.DeliverAfterMinElectionTimeout or ActionKind.DeliverAfterForwardingTimeout => CreateReceive(
            messages[argument].Message.From, messages[argument].Message.Body, clockAbstraction.GetTime((MessageDelay)kind)),
        ActionKind.RefuseConnection => new Input.ConnectionRefused(Symmetry.Nodes[argument]) { At = ClockAbstraction.ReferenceTime },
        ActionKind.ExpireDeadline => new Input.Tick { At = clockAbstraction.GetTime((DeadlineKind)argument) },
        ActionKind.Propose => new Input.Propose(Seq1(CreateProposal(argument))) { At = ClockAbstraction.ReferenceTime },
        ActionKind.Read => new Input.Read(Seq1(CreateRequestId(argument))) { At = ClockAbstraction.ReferenceTime },
        ActionKind.ChangeMembership => new Input.ChangeMembership(CreateRequestId(argument), options.MembershipChanges[argument])
        {
            At = ClockAbstraction.ReferenceTime,
        },
        ActionKind.TransferLeadership => new Input.TransferLeadership(CreateRequestId(argument), Symmetry.Nodes[argument])
        {
            At = ClockAbstraction.ReferenceTime,
        },
        _ => throw Unreachable.Case(kind),
    };

    private static Input.Receive CreateReceive(NodeId from, RaftMessage message, MonotonicTime at) => new(from, message) { At = at };

    private Proposal CreateProposal(int number) => new(new Payload.Command(CreateRequestId(number), 0, GetCommand(number)));

    private static RequestId CreateRequestId(int number) => new(SessionId.None, FirstRequestNumber + (ulong)number);

    // A follower draws a random round for each ReadIndex message, and it must be unique. The number of the read that has waited
    // longest is a suitable seed: no other ReadIndex message contains that read.
    private static NodeState WithUniqueReadRound(NodeState state, ActionKind kind, int argument) =>
        state.ForwardedRequests.QueuedReads.HeadOrNone().Case is RequestId oldest ? WithRandomnessFor(state, oldest.Sequence)
        : kind == ActionKind.Read ? WithRandomnessFor(state, CreateRequestId(argument).Sequence)
        : state;

    private static NodeState WithRandomnessFor(NodeState state, ulong number) =>
        state with { Randomness = new Randomness(FingerprintBuilder.Mix(number + 1)) };

    private ReadOnlyMemory<byte> GetCommand(int number) =>
        options.Commands.IsEmpty
            ? new byte[] { (byte)number }
            : options.Commands[number % options.Commands.Count];

    private ModelActionResult ComputeActionResult(NodeComponent node, ActionKind kind, int argument)
    {
        var stepRunner = ExecuteAction(node, kind, argument);
        if (stepRunner.Violation.Case is PropertyViolation violation) return new ModelActionResult([], violation);

        var end = new StepRunner.PossibleCrash(
            stepRunner.State, stepRunner.Disks, stepRunner.SentMessages.Count, stepRunner.CompletedReads.Count, int.MaxValue);
        var complete = CreateOutcome(node, stepRunner, end, GetComponent(end.State, end.Disks));
        if (IsRestart(kind)) return new ModelActionResult([complete], null);

        var outcomes = new List<ActionOutcome> { complete };
        for (var write = 0; write < stepRunner.PossibleCrashes.Count && options.Bounds.Crashes > 0; write++)
        {
            var crash = stepRunner.PossibleCrashes[write];
            if (crash.SentCount == 0 && crash.ReadCount == 0 && ReferenceEquals(crash.Disks, node.Disks))
                continue;                                                       // equals a crash before the action

            var restarted = Boot(node.State.Self, crash.Disks);
            if (restarted.Violation.Case is PropertyViolation bootViolation) return new ModelActionResult([], bootViolation);

            var outcome = CreateOutcome(node, stepRunner, crash, GetComponent(restarted.State, restarted.Disks));
            outcomes.Add(outcome with
            {
                CrashBeforeWrite = write,
                SentMessages = [.. outcome.SentMessages, .. GetComponents(restarted.SentMessages)],
            });
        }

        return new ModelActionResult([.. outcomes], null);
    }

    /// <summary>Creates the outcome of everything that an action has done up to a point.</summary>
    private ActionOutcome CreateOutcome(NodeComponent before, StepRunner stepRunner, StepRunner.PossibleCrash end, NodeComponent after) =>
        new(CrashBeforeWrite: -1, after, end.State,
            [.. GetComponents(stepRunner.SentMessages.Take(end.SentCount))],
            [.. stepRunner.CompletedReads.Take(end.ReadCount)
                .Select(read => ((int)(read.Request.Sequence - FirstRequestNumber), read.AppliedThrough))],
            end.State.CommitIndex > before.State.CommitIndex, GetCompactedEntries(stepRunner, end.CommittedCount, end.State),
            GetElectedTerm(before.State, end.State));

    private static bool IsRestart(ActionKind kind) => kind is ActionKind.Crash or ActionKind.Wipe or ActionKind.ReturnDisk;

    private static LogEntry[] GetCompactedEntries(StepRunner stepRunner, int committedCount, NodeState state) =>
        [.. stepRunner.CommittedEntries.Take(committedCount).Where(entry => entry.Index <= state.Log.Base.Index)];

    private bool IsDeliverable(InflightMessage message) =>
        Symmetry.Contains(message.To) && (options.ModelPreVoteMessages || message.Body is not RaftMessage.PreVote { IsEarly: false });

    private static int GetElectedTerm(NodeState before, NodeState after) =>
        after.Role is Role.Leader && (before.Role is not Role.Leader || before.CurrentTerm != after.CurrentTerm)
            ? (int)after.CurrentTerm.Value
            : 0;

    private IEnumerable<MessageComponent> GetComponents(IEnumerable<InflightMessage> sent) =>
        sent.Where(IsDeliverable).Select(RemoveApplyProgress).Select(GetComponent);

    /// <summary>The leader uses the progress of a state machine only if its own is slow, or to raise a level. Neither happens.</summary>
    private static InflightMessage RemoveApplyProgress(InflightMessage message) =>
        message.Body is RaftMessage.AppendEntriesReply reply ? message with { Body = reply with { Applied = default } } : message;

    private MessageComponent GetComponent(InflightMessage message)
    {
        var (key, fingerprints) = Symmetry.ComputeFingerprints(fingerprint => fingerprint.Add(message));
        var component = messages.GetOrAdd(key, id =>
            new MessageComponent(id, fingerprints, message, Symmetry.IndexOf(message.From), Symmetry.IndexOf(message.To)));
        RequireCompleteFingerprint(component.Message, message);
        return component;
    }

    /// <summary>Detects a field that the algorithm has got, and the fingerprint has not. The search would silently skip states.</summary>
    private static void RequireCompleteFingerprint<T>(T known, T found)
    {
        if (!EqualityComparer<T>.Default.Equals(known, found))
            throw new InvalidOperationException($"Two values have the same fingerprint; add the field that differs: {known} and {found}");
    }

    private int GetLogId(RaftLog log)
    {
        var fingerprint = new FingerprintBuilder(node => node).Add(log).Value;
        lock (logIds) return logIds.GetOrAdd(fingerprint, logIds.Count);
    }

    /// <summary>Computes a fingerprint of everything in the options and the initial cluster that refers to specific nodes.</summary>
    private UInt128 FingerprintClusterDefinition(FingerprintBuilder fingerprint) => fingerprint
        .Add(options.Configuration).Add(options.NewMembers)
        .AddUnordered(InitialCluster.Nodes, (builder, node) => builder.Add(clockAbstraction.Normalize(node.State), node.Disks))
        .AddOrdered(
            options.MembershipChanges.Map(change => change.ApplyTo(EmptyConfiguration)),
            static (builder, configuration) => builder.Add(configuration))
        .AddOrdered(options.MembershipChanges, static (builder, change) =>
            builder.AddWord(GetNumber(change)).AddUnordered(change.NamedMembers, static (inner, node) => inner.AddNode(node))
            .AddUnordered(GetRemovedNodes(change), static (inner, node) => inner.AddNode(node)))
        .Value;

    private static ulong GetNumber(MembershipChange change) => change switch
    {
        MembershipChange.Add => 1,
        MembershipChange.AddLearner => 2,
        MembershipChange.Remove => 3,
        MembershipChange.Replace => 4,
    };

    private static Seq<NodeId> GetRemovedNodes(MembershipChange change) =>
        change is MembershipChange.Remove remove ? Seq1(remove.Node) : [];
}
