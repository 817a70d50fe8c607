using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Runs actions at single nodes, and caches the results. All worker threads share one instance.</summary>
internal sealed class NodeRunner
{
    private const ulong FirstRequestNumber = 1000;
    private static readonly ClusterConfiguration.Simple EmptyConfiguration = new(Set<NodeId>(), Set<NodeId>());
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
        Symmetry = new NodeSymmetry(options.Nodes, options.UseSymmetryReduction && !options.ModelRefusedConnections);
        Symmetry.KeepPermutationsPreserving(FingerprintClusterDefinition);
        CommittedLogs = new CommittedLogProperties(
            Symmetry, options.InitialPersistentStates.Values.Fold(LogPosition.Zero, (latest, persistentState) =>
                persistentState.Log.Snapshot.LastIncluded.Index > latest.Index ? persistentState.Log.Snapshot.LastIncluded : latest));
    }

    public NodeSymmetry Symmetry { get; }

    public CommittedLogProperties CommittedLogs { get; }

    /// <summary>Numbers of distinct states of single nodes, of distinct messages, and of distinct steps of single nodes.</summary>
    public (int Nodes, int Messages, int Steps) Counts => (nodes.Count, messages.Count, actionResults.Count);

    public NodeComponent GetNode(int id) => nodes[id];

    public MessageComponent GetMessage(int id) => messages[id];

    /// <summary>Starts a node for the first time, with its initial persistent state.</summary>
    public StepRunner BootFirstTime(NodeId node) =>
        Boot(node, options.InitialPersistentStates.Find(node).IfNone(PersistentState.Empty));

    /// <summary>Returns the component for a node with this state, after removing time and randomness.</summary>
    public NodeComponent GetComponent(NodeState state, PersistentState persistentState)
    {
        var normalized = clockAbstraction.Normalize(state);
        var (key, fingerprints) = Symmetry.ComputeFingerprints(fingerprint => fingerprint.Add(normalized, persistentState));
        return nodes.GetOrAdd(key, id => new NodeComponent(id, fingerprints, normalized, persistentState, GetLogId(normalized.Log)));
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
    public StepRunner ExecuteAction(NodeComponent node, ActionKind kind, int argument) =>
        kind == ActionKind.Crash
            ? Boot(node.State.Self, node.PersistentState)
            : GrantPreVotes(new StepRunner(WithUniqueReadRound(node.State, kind, argument), node.PersistentState, options.Step)
                .ProcessInput(CreateInput(kind, argument)));

    /// <summary>Grants all pre-votes immediately if pre-vote messages are not modelled.</summary>
    private StepRunner GrantPreVotes(StepRunner stepRunner)
    {
        foreach (var voter in options.ModelPreVoteMessages ? [] : Symmetry.Nodes)
            if (stepRunner.State.Role is Role.PreCandidate { IsEarly: false } preCandidate
                && voter != stepRunner.State.Self && stepRunner.Violation.IsNone)
                stepRunner.ProcessInput(CreateReceive(
                    voter, CreateGrantedPreVote(stepRunner.State.CurrentTerm, preCandidate.Round), stepRunner.State.Now));
        return stepRunner;
    }

    /// <summary>Creates the rejection of a pre-vote.</summary>
    /// <param name="argument">The argument of <see cref="ActionKind.RejectPreVote"/>.</param>
    /// <param name="to">The receiver.</param>
    public InflightMessage CreatePreVoteRejection(int argument, NodeId to = default) => new(Symmetry.Nodes[argument & 0xF], to,
        new RaftMessage.PreVoteReply(new Term((ulong)(argument >> 4)), Round.Zero, VoteGranted: false));

    /// <summary>Starts a node with a persistent state.</summary>
    public StepRunner Boot(NodeId node, PersistentState persistentState)
    {
        var initialConfiguration = options.Configuration.Members.Contains(node) ? options.Configuration : ClusterConfiguration.Empty;
        var settings = options.Settings with { Seed = 0, StateCheckInterval = TimeSpan.Zero };      // the model has no state machine
        return StepRunner.Boot(node, initialConfiguration, settings, persistentState, options.Step);
    }

    /// <summary>Creates the input of the algorithm for any action except <see cref="ActionKind.Crash"/>.</summary>
    public Input CreateInput(ActionKind kind, int argument) => kind switch
    {
        ActionKind.Deliver or ActionKind.DeliverAfterMinElectionTimeout or ActionKind.DeliverAfterForwardingTimeout => CreateReceive(
            messages[argument].Message.From, messages[argument].Message.Body, clockAbstraction.GetTime((MessageDelay)kind)),
        ActionKind.RejectPreVote => CreateReceive(
            CreatePreVoteRejection(argument).From, CreatePreVoteRejection(argument).Body, ClockAbstraction.ReferenceTime),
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

    private static RaftMessage.PreVoteReply CreateGrantedPreVote(Term term, Round round) => new(term, round, VoteGranted: true);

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

        var complete = CreateOutcome(
            node, stepRunner, -1, stepRunner.State, stepRunner.PersistentState,
            stepRunner.SentMessages.Count, stepRunner.CompletedReads.Count);
        if (kind == ActionKind.Crash) return new ModelActionResult([complete], null);

        var outcomes = new List<ActionOutcome> { complete };
        for (var write = 0; write < stepRunner.PossibleCrashes.Count; write++)
        {
            var crash = stepRunner.PossibleCrashes[write];
            if (crash.SentCount == 0 && crash.ReadCount == 0 && ReferenceEquals(crash.PersistentState, node.PersistentState))
                continue;                                                       // equals a crash before the action

            var restarted = Boot(node.State.Self, crash.PersistentState);
            if (restarted.Violation.Case is PropertyViolation bootViolation) return new ModelActionResult([], bootViolation);
            outcomes.Add(CreateOutcome(
                node, stepRunner, write, restarted.State, restarted.PersistentState, crash.SentCount, crash.ReadCount) with
            {
                ReachedState = crash.State,
                AdvancesCommitIndex = crash.State.CommitIndex > node.State.CommitIndex,
                CompactedEntries = GetCompactedEntries(stepRunner, crash.CommittedCount, crash.State),
                ElectedTerm = GetElectedTerm(node.State, crash.State),
            });
        }

        return new ModelActionResult([.. outcomes], null);
    }

    private ActionOutcome CreateOutcome(
        NodeComponent before, StepRunner stepRunner, int crashBeforeWrite, NodeState state, PersistentState persistentState,
        int sentCount, int readCount) => new(
        crashBeforeWrite, GetComponent(state, persistentState), state,
        [.. stepRunner.SentMessages.Take(sentCount).Where(IsDeliverable).Select(GetComponent)],
        [.. stepRunner.CompletedReads.Take(readCount)
            .Select(read => ((int)(read.Request.Sequence - FirstRequestNumber), read.AppliedThrough))],
        state.CommitIndex > before.State.CommitIndex, crashBeforeWrite < 0 ? GetCompactedEntries(stepRunner, int.MaxValue, state) : [],
        GetElectedTerm(before.State, state));

    private static LogEntry[] GetCompactedEntries(StepRunner stepRunner, int committedCount, NodeState state) =>
        [.. stepRunner.CommittedEntries.Take(committedCount).Where(entry => entry.Index <= state.Log.Base.Index)];

    private bool IsDeliverable(InflightMessage message) =>
        Symmetry.Contains(message.To) && (options.ModelPreVoteMessages || message.Body is not RaftMessage.PreVote { IsEarly: false });

    private static int GetElectedTerm(NodeState before, NodeState after) =>
        after.Role is Role.Leader && (before.Role is not Role.Leader || before.CurrentTerm != after.CurrentTerm)
            ? (int)after.CurrentTerm.Value
            : 0;

    private MessageComponent GetComponent(InflightMessage message)
    {
        var (key, fingerprints) = Symmetry.ComputeFingerprints(fingerprint => fingerprint.Add(message));
        return messages.GetOrAdd(key, id =>
            new MessageComponent(id, fingerprints, message, Symmetry.IndexOf(message.From), Symmetry.IndexOf(message.To)));
    }

    private int GetLogId(RaftLog log)
    {
        var fingerprint = new FingerprintBuilder(node => node).Add(log).Value;
        lock (logIds) return logIds.GetOrAdd(fingerprint, logIds.Count);
    }

    /// <summary>Computes a fingerprint of everything in the options that refers to specific nodes.</summary>
    private UInt128 FingerprintClusterDefinition(FingerprintBuilder fingerprint) => fingerprint
        .Add(options.Configuration).Add(options.NewMembers)
        .AddUnordered(options.InitialPersistentStates.AsEnumerable(), static (builder, initial) =>
            builder.AddNode(initial.Key).AddWord(initial.Value.CurrentTerm.Value).AddNode(initial.Value.VotedFor).Add(initial.Value.Log))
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
        _ => throw Unreachable.Case(change),
    };

    private static Seq<NodeId> GetRemovedNodes(MembershipChange change) =>
        change is MembershipChange.Remove remove ? Seq1(remove.Node) : [];
}
