using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Processes an input at one node, including all follow-up inputs that its effects cause.</summary>
/// <remarks>
/// Effects are executed in order. Writes are durable at once, and the state machine applies entries at once; their completions
/// are processed after all earlier inputs. Checks the properties that concern a single node, and stops at the first violation.
/// </remarks>
internal sealed class StepRunner(NodeState state, NodeDisks disks, Func<NodeState, Input, Transition> step)
{
    private readonly Queue<Input> followUpInputs = new();
    private readonly List<PossibleCrash> possibleCrashes = [];
    private readonly List<LogEntry> committedEntries = [];
    private LogIndex appliedThrough = state.CommitIndex;                // last index that the state machine has received

    public NodeState State { get; private set; } = state;

    public NodeDisks Disks { get; private set; } = disks;

    public List<InflightMessage> SentMessages { get; } = [];

    /// <summary>Served reads, each with the index through which the state machine had applied entries.</summary>
    public List<(RequestId Request, LogIndex AppliedThrough)> CompletedReads { get; } = [];

    public List<Reason> Reasons { get; } = [];

    /// <summary>Newly committed entries, including those that a snapshot has already replaced in the log.</summary>
    public IReadOnlyList<LogEntry> CommittedEntries => committedEntries;

    /// <summary>The node just before each of its writes.</summary>
    public IReadOnlyList<PossibleCrash> PossibleCrashes => possibleCrashes;

    /// <summary>The first violation, if any.</summary>
    public Option<PropertyViolation> Violation { get; private set; }

    /// <summary>The node just before a write, where it can crash.</summary>
    /// <param name="State">The volatile state, which the crash would destroy.</param>
    /// <param name="Disks">What the node would restart with.</param>
    /// <param name="SentCount">Number of messages sent so far.</param>
    /// <param name="ReadCount">Number of reads served so far.</param>
    /// <param name="CommittedCount">Number of entries newly committed so far.</param>
    public readonly record struct PossibleCrash(NodeState State, NodeDisks Disks, int SentCount, int ReadCount, int CommittedCount);

    /// <summary>Starts a node on its current disk, as a real process does.</summary>
    public static StepRunner Boot(NodeId self, NodeDisks disks, CheckOptions options)
    {
        var listedMembers = options.Configuration.MemberSet.Contains(self) ? options.Configuration : ClusterConfiguration.Empty;
        var settings = options.Settings with { Seed = 0, StateCheckInterval = TimeSpan.Zero };      // the model has no state machine
        var startId = StartIds.Create(self, disks.StartCount + 1);

        // The state of a blank node stands in if the node refuses to start.
        var blank = Raft.Boot(self, ClusterConfiguration.Empty, settings, PersistentState.Empty, startId).State;
        var stepRunner = new StepRunner(blank, disks, options.Step);
        stepRunner.RunToCompletion(() => stepRunner.ProcessTransition(Raft.Boot(self, listedMembers, settings, disks.Current, startId)));
        return stepRunner;
    }

    /// <summary>Processes an input and all follow-up inputs. Returns this instance.</summary>
    public StepRunner ProcessInput(Input input)
    {
        RunToCompletion(() => Step(input));
        return this;
    }

    /// <summary>Runs an action and all follow-up inputs. Any exception is a violation, because a real node halts on it.</summary>
    private void RunToCompletion(Action action)
    {
        try
        {
            action();
            while (Violation.IsNone && followUpInputs.TryDequeue(out var input)) Step(input with { At = State.Now });
        }
        catch (Exception exception)
        {
            Violation = new PropertyViolation($"Node {State.Self}'s own invariant", exception.Message);
        }
    }

    private void Step(Input input)
    {
        var before = State;
        var transition = step(before, input);
        Violation = NodeProperties.CheckStep(before, transition.State) || NodeProperties.CheckCountedDisks(before, input, transition.State);
        if (Violation.IsNone)
            committedEntries.AddRange(transition.State.Log.EntriesBetween(
                LogIndex.Max(before.CommitIndex, transition.State.Log.Base.Index), transition.State.CommitIndex));
        ProcessTransition(transition);
    }

    private void ProcessTransition(Transition transition)
    {
        State = transition.State;
        Reasons.AddRange(transition.Reasons);
        for (var i = 0; i < transition.Effects.Count && Violation.IsNone; i++) ExecuteEffect(transition.Effects[i]);
        if (Violation.IsNone && appliedThrough != State.CommitIndex)
            Violation = new PropertyViolation("Committed and applied", $"{State.Self} has committed entries through {State.CommitIndex}, "
                + $"but its state machine has received entries through {appliedThrough}");
    }

    private void ExecuteEffect(Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist write:
                possibleCrashes.Add(new(State, Disks, SentMessages.Count, CompletedReads.Count, committedEntries.Count));
                var written = Disks.Current.Apply(write);
                Violation = NodeProperties.CheckWrite(State.Self, Disks.Current, written);
                Disks = Disks with { Current = written };
                followUpInputs.Enqueue(new Input.Persisted(write.CurrentTerm, write.VotedFor, write.LastLog));
                break;
            case Effect.Send send:
                SendMessage(new InflightMessage(State.Self, send.To, send.Message));
                break;
            case Effect.SendSnapshotChunk chunk when Disks.Current.Log.Snapshot.LastIncluded == chunk.Snapshot.LastIncluded:
                var data = ReadOnlyMemory<byte>.Empty;                      // snapshots have no contents in the model
                SendMessage(new InflightMessage(State.Self, chunk.To, chunk.ToMessage(data)));
                break;
            case Effect.Apply apply:
                appliedThrough = apply.Entries[0].Index == appliedThrough.Next ? apply.Entries[^1].Index : LogIndex.Zero;
                followUpInputs.Enqueue(new Input.Applied(apply.Entries[^1].Index));
                break;
            case Effect.RestoreSnapshot restore:
                appliedThrough = restore.Snapshot.LastIncluded.Index;
                followUpInputs.Enqueue(new Input.Applied(restore.Snapshot.LastIncluded.Index));
                break;
            case Effect.TakeSnapshot take:
                followUpInputs.Enqueue(new Input.SnapshotTaken(new Snapshot(take.LastIncluded, take.Configuration, Size: 0)));
                break;
            case Effect.ServeReads read:
                foreach (var request in read.Requests) CompletedReads.Add((request, appliedThrough));
                break;
            case Effect.SendSnapshotChunk or Effect.WriteSnapshotChunk or Effect.Answer:
                break;
            default:
                throw Unreachable.Case(effect);
        }
    }

    private void SendMessage(InflightMessage message)
    {
        Violation = Violation || NodeProperties.CheckMessage(State, message.Body);
        if (Violation.IsNone && !DurabilityCheck.CanSend(State, message.To, message.Body, Disks.Current))
            Violation = new PropertyViolation("Durable before sent",
                $"{message.From} sent {message.To} a {Transcript.Describe(message.Body)} that a crash would undo");
        SentMessages.Add(message);
    }
}
