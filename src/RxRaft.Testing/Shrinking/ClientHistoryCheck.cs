using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Checks linearizability: runs the state machines of a schedule, and checks the results that clients received.</summary>
/// <remarks>
/// A command starts when a node first receives it, and ends when the state machine of that node has applied it. The schedule does
/// not record what a read request queries. So each request runs all reads of
/// <see cref="Workload{TState}.FinalCommands"/>, which start and end together.
/// </remarks>
internal sealed class ClientHistoryCheck<TState>(Workload<TState> definition) : RunCheck
{
    internal override Option<SimulationFailure> FindFailure(ScheduleRunner runner)
    {
        try
        {
            var builder = new HistoryBuilder(definition);
            for (var i = 0; i < runner.AppliedEvents.Count; i++)
            {
                var (scheduleEvent, firstResult) = runner.AppliedEvents[i];
                builder.Process(scheduleEvent);
                var end = i + 1 < runner.AppliedEvents.Count ? runner.AppliedEvents[i + 1].FirstResult : runner.Events.Count;
                for (var index = firstResult; index < end; index++) builder.Process(runner.Events[index]);
            }

            return builder.Commands.CheckLinearizability(builder.History, definition)
                is LinearizabilityResult<ICommand<TState>, object?>.NotLinearizable result
                    ? new SimulationFailure(SimulationFailure.Linearizability, $"{result}")
                    : None;
        }
        catch (InvariantViolationException)                                 // another property is violated, not linearizability
        {
            return None;
        }
    }

    /// <summary>The state machine of one node, with the work that it has not completed yet.</summary>
    private sealed class SimulatedStateMachine(ReplicatedState<TState> initialState)
    {
        public ReplicatedState<TState> AppliedState { get; set; } = initialState;

        /// <summary>The state after all pending work.</summary>
        public ReplicatedState<TState> StateAfterPendingWork { get; set; } = initialState;

        public Queue<StateMachineWork> PendingWork { get; } = new();
    }

    /// <summary>Either a new state (from entries or a snapshot) with the results of its commands, or read requests.</summary>
    private sealed record StateMachineWork(
        Option<ReplicatedState<TState>> NewState, Seq<(RequestId Request, RaftResult Result)> CommandResults,
        Seq<RequestId> ReadRequests);

    /// <summary>A call of a client that has not returned: a read with its query, or a command without one.</summary>
    private sealed record PendingCall(int Client, Option<Func<TState, object?>> Query);

    private sealed class HistoryBuilder(Workload<TState> definition)
    {
        private readonly Dictionary<NodeId, SimulatedStateMachine> stateMachines = [];
        private readonly Dictionary<LogPosition, ReplicatedState<TState>> snapshots = [];
        private readonly Dictionary<(NodeId Node, RequestId Request), Seq<PendingCall>> pendingCalls = [];
        private readonly Dictionary<UInt128, Seq<PendingCall>> callsByKey = [];
        private Set<int> answeredClients = [];
        private int clientCount;

        public History<ICommand<TState>, object?> History { get; private set; } = History<ICommand<TState>, object?>.Empty;

        public AppliedCommandCheck<TState> Commands { get; } = new(definition.StateMachine);

        /// <summary>Records what clients observe of an event. Call this before processing the event's results.</summary>
        public void Process(ScheduleEvent scheduleEvent)
        {
            switch (scheduleEvent)
            {
                case ScheduleEvent.NodeStart or ScheduleEvent.NodeCrash: ResetNode(scheduleEvent.Node); break;
                case ScheduleEvent.ClientRequest { Input: Input.Propose(var proposals) }:
                    RecordRequests(scheduleEvent, Proposal.Unpack(proposals));
                    break;
                case ScheduleEvent.ClientRequest { Input: Input.Read(var requests) }: RecordRequests(scheduleEvent, requests); break;
                case ScheduleEvent.RuntimeReport { Input: Input.TimersDue(_, _, var timers) }: RecordTimers(timers); break;
                case ScheduleEvent.ApplyCompletion: CompleteWork(scheduleEvent.Node, scheduleEvent.At); break;
            }
        }

        /// <summary>Passes the effects of a step to the state machine of its node, which can differ from the node of the event.</summary>
        public void Process(SimulationEvent simulationEvent)
        {
            var (node, effects) = simulationEvent switch
            {
                SimulationEvent.Started(_, var started, var transition) => (started, transition.Effects),
                SimulationEvent.Stepped(_, var stepped, _, var transition) => (stepped, transition.Effects),
                _ => (default, []),
            };
            foreach (var effect in effects) Process(node, simulationEvent.At, effect);
        }

        private void Process(NodeId node, TimeSpan at, Effect effect)
        {
            var stateMachine = stateMachines[node];
            switch (effect)
            {
                case Effect.Apply(var entries):
                    var (newState, outcomes) = Commands.Apply(stateMachine.StateAfterPendingWork, entries);
                    EnqueueWork(
                        stateMachine, newState,
                    toSeq(entries).Zip(outcomes).Bind(pair => GetCommandResult(pair.Item1, pair.Item2)).Strict());
                    break;
                case Effect.RestoreSnapshot(var snapshot):
                    EnqueueWork(stateMachine, snapshots.TryGetValue(snapshot.LastIncluded, out var state)
                        ? state
                        : throw new InvariantViolationException("a node restores a snapshot that no node has taken"), []);
                    break;
                case Effect.TakeSnapshot(var lastIncluded, _):
                    snapshots[lastIncluded] = stateMachine.StateAfterPendingWork;
                    break;
                case Effect.ServeReads(var requests):
                    stateMachine.PendingWork.Enqueue(new StateMachineWork(None, [], requests));
                    CompleteReads(node, at);
                    break;
            }
        }

        private static void EnqueueWork(
            SimulatedStateMachine stateMachine, ReplicatedState<TState> newState, Seq<(RequestId, RaftResult)> commandResults)
        {
            stateMachine.StateAfterPendingWork = newState;
            stateMachine.PendingWork.Enqueue(new StateMachineWork(newState, commandResults, []));
        }

        private static Seq<(RequestId, RaftResult)> GetCommandResult(LogEntry entry, Option<RequestOutcome<RaftResult>> outcome) =>
            entry.Payload is Payload.Command command && outcome.Case is RequestOutcome<RaftResult>.Applied(var result)
                ? Seq1((command.Request, result))
                : [];

        private void CompleteWork(NodeId node, TimeSpan at)
        {
            var stateMachine = stateMachines[node];
            var work = stateMachine.PendingWork.Dequeue();
            stateMachine.AppliedState = work.NewState.IfNone(stateMachine.AppliedState);
            foreach (var (request, result) in work.CommandResults) CompleteCalls(node, at, request, _ => result.Value);
            CompleteReads(node, at);
        }

        /// <summary>Completes the reads at the head of the queue.</summary>
        private void CompleteReads(NodeId node, TimeSpan at)
        {
            var stateMachine = stateMachines[node];
            while (stateMachine.PendingWork.TryPeek(out var next) && next.NewState.IsNone)
                foreach (var request in stateMachine.PendingWork.Dequeue().ReadRequests)
                    CompleteCalls(node, at, request, query => query.Map(run => run(stateMachine.AppliedState.State)).IfNone(() =>
                        throw new InvariantViolationException("a node serves a command as a read")));
        }

        private void CompleteCalls(NodeId node, TimeSpan at, RequestId request, Func<Option<Func<TState, object?>>, object?> getResult)
        {
            if (!pendingCalls.TryGetValue((node, request), out var calls)) return;

            pendingCalls[(node, request)] = [];                                     // keeps the key: the client can retry the request
            foreach (var call in calls.Filter(call => !answeredClients.Contains(call.Client)).Strict())
            {
                History = History.AddReturn(call.Client, getResult(call.Query), at);
                answeredClients = answeredClients.Add(call.Client);
            }
        }

        private void RecordRequests(ScheduleEvent scheduleEvent, Seq<Proposal> proposals)
        {
            foreach (var proposal in proposals)
                if (proposal.Payload is Payload.Command command) RecordCommand(scheduleEvent, command);
        }

        private void RecordTimers(Seq<Proposal> timers)
        {
            foreach (var timer in timers)
                if (timer.Payload is Payload.Command command) Commands.AddTimer(Commands.CommandSerializer.Deserialize(command.Bytes));
        }

        /// <summary>All requests with one idempotency key are one call, which ends with the first result.</summary>
        private void RecordCommand(ScheduleEvent scheduleEvent, Payload.Command command)
        {
            var request = (scheduleEvent.Node, command.Request);
            if (command.Key is { } key && callsByKey.TryGetValue(key.Hash, out var first)) pendingCalls.TryAdd(request, first);
            RecordCalls(scheduleEvent, command.Request, Seq1(
                (definition.StateMachine.CommandSerializer.Deserialize(command.Bytes), Option<Func<TState, object?>>.None)));
            if (command.Key is not null) callsByKey.TryAdd(command.Key.Value.Hash, pendingCalls[request]);
        }

        private void RecordRequests(ScheduleEvent scheduleEvent, Seq<RequestId> requests)
        {
            var reads = toSeq(definition.FinalCommands)
                .Map(command => (command, Optional(definition.QueryFor(command)))).Filter(read => read.Item2.IsSome).Strict();
            foreach (var request in requests) RecordCalls(scheduleEvent, request, reads);
        }

        /// <summary>Records each command or query as the call of a new client. Ignores retries of a known request.</summary>
        private void RecordCalls(
            ScheduleEvent scheduleEvent, RequestId request, Seq<(ICommand<TState> Command, Option<Func<TState, object?>> Query)> operations)
        {
            if (pendingCalls.ContainsKey((scheduleEvent.Node, request))) return;

            var calls = Seq<PendingCall>();
            foreach (var (command, query) in operations)
            {
                History = History.AddInvocation(++clientCount, command, scheduleEvent.At);
                calls = calls.Add(new PendingCall(clientCount, query));
            }

            pendingCalls[(scheduleEvent.Node, request)] = calls;
        }

        private void ResetNode(NodeId node)
        {
            stateMachines[node] = new SimulatedStateMachine(ReplicatedState.CreateInitial(definition.StateMachine));
            foreach (var key in pendingCalls.Keys.Where(key => key.Node == node).ToList()) pendingCalls.Remove(key);
        }
    }
}
