using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Threading;

namespace RxRaft;

/// <summary>Limits the backlog by time: a node has at most <see cref="ApplyCapacity"/> commands per state machine in the log.</summary>
/// <remarks>
/// <para>
/// The log has a fixed order. So the other commands wait here, where the sessions take turns, and other state machines need not wait.
/// A command that times out here costs the cluster nothing. Rejecting it instead would only make its caller send it again.
/// </para>
/// <para>
/// A command counts until the node has applied it, also if its caller has given up. Only the steps call <see cref="OnStep"/>. All other
/// methods need the lock of the <see cref="RequestQueue"/>.
/// </para>
/// </remarks>
internal sealed class CommandThrottle
{
    private readonly MachineWindow?[] windows = new MachineWindow[byte.MaxValue + 1];
    private readonly List<MachineWindow> waitingWindows = [];
    private readonly Queue<Batch> forwarded = [];
    private readonly Queue<(Batch Batch, LogIndex End)> inLog = [];
    private ApplyCapacity capacity = new();
    private volatile int limit = ApplyCapacity.InitialCommands;
    private volatile bool hasWaitingCommands;

    /// <summary>Returns true, and counts a new command, if it may be proposed now.</summary>
    public bool TryAdmit(SessionId session)
    {
        var window = GetWindow(session);
        if (window.HasWaitingCommands || window.InFlight >= limit) return false;

        window.Admitted++;
        return true;
    }

    /// <summary>Keeps a command that was not admitted, for as long as its attempt is pending.</summary>
    /// <returns>False if its session already has the maximum number of waiting commands.</returns>
    public bool TryHold(Payload.Command command, IPendingRequest attempt, PendingRequests pending, int maxCount)
    {
        var session = command.Request.Session;
        var window = GetWindow(session);
        if (window.Waiting.CountItems(session) >= maxCount) return false;

        window.Waiting.Enqueue(session, new(command, attempt, pending));
        if (!window.HasWaitingCommands) waitingWindows.Add(window);
        window.HasWaitingCommands = hasWaitingCommands = true;
        return true;
    }

    /// <summary>Removes and counts a waiting command that may be proposed now.</summary>
    public bool TryTake([NotNullWhen(true)] out Payload.Command? command)
    {
        for (var i = waitingWindows.Count - 1; i >= 0; i--)
        {
            var window = waitingWindows[i];
            window.HasWaitingCommands = window.Waiting.TryPeek(out var next);
            if (!window.HasWaitingCommands) waitingWindows.RemoveAt(i);
            if (!window.HasWaitingCommands || window.InFlight >= limit) continue;

            window.Waiting.Dequeue();
            window.Admitted++;
            command = next.Command;
            return true;
        }

        hasWaitingCommands = waitingWindows.Count > 0;
        command = null;
        return false;
    }

    /// <summary>Follows the admitted commands to the log and through the state machine.</summary>
    /// <returns>Whether <see cref="TryTake"/> may find a command.</returns>
    public bool OnStep(Input input, NodeState state)
    {
        capacity = capacity.Observe(state, isInUse: hasWaitingCommands);
        if (capacity.Commands != limit) limit = capacity.Commands;
        if (input is Input.Propose(var proposals)) AddBatches(proposals);

        // A follower does not know the index of a command until it is committed. A former leader may lose what is not committed.
        var lastKnown = state.Role is Role.Leader ? state.Log.LastIndex : state.CommitIndex;
        while (forwarded.TryPeek(out var next) && !IsForwarded(next, state)) inLog.Enqueue((forwarded.Dequeue(), lastKnown));

        var hasEndedBatch = false;
        while (inLog.TryPeek(out var oldest) && HasEnded(oldest.End < lastKnown ? oldest.End : lastKnown, state))
        {
            inLog.Dequeue();
            oldest.Batch.Window.End(oldest.Batch.Count);
            hasEndedBatch = true;
        }

        return hasEndedBatch && hasWaitingCommands;
    }

    private static bool IsForwarded(Batch batch, NodeState state) =>
        state.ForwardedRequests.Proposals is { IsEmpty: false } proposals && proposals.ContainsKey(batch.Last);

    /// <remarks>A node that has stopped applying rejects all commands, so none needs to wait.</remarks>
    private static bool HasEnded(LogIndex end, NodeState state) => state.LastApplied >= end || state.HasAlarm(AlarmKind.ApplyStopped);

    private MachineWindow GetWindow(SessionId session) =>
        windows[session.MachineNumber] ?? LazyInitializer.EnsureInitialized(ref windows[session.MachineNumber], static () => new());

    /// <summary>Adds a batch for each run of commands of one state machine.</summary>
    private void AddBatches(Seq<Proposal> proposals)
    {
        Batch batch = default;
        for (var i = 0; i < proposals.Count; i++)
        {
            if (proposals[i].Payload is not Payload.Command { Request: var request }) continue;

            var window = GetWindow(request.Session);
            if (window != batch.Window && batch.Count > 0) forwarded.Enqueue(batch);
            batch = new(window, request, proposals[i].Count + (window == batch.Window ? batch.Count : 0));
        }

        if (batch.Count > 0) forwarded.Enqueue(batch);
    }

    /// <param name="Last">The request of its last proposal. All are forwarded in one message.</param>
    private readonly record struct Batch(MachineWindow Window, RequestId Last, int Count);

    private readonly record struct WaitingCommand(Payload.Command Command, IPendingRequest Attempt, PendingRequests Pending);

    /// <summary>The commands of one state machine.</summary>
    private sealed class MachineWindow
    {
        private long ended;

        public FairQueue<SessionId, WaitingCommand> Waiting { get; } = new(waiting => waiting.Pending.Contains(waiting.Attempt));

        public bool HasWaitingCommands { get; set; }

        public long Admitted { get; set; }

        public long InFlight => Admitted - Volatile.Read(ref ended);

        public void End(int count) => Interlocked.Add(ref ended, count);
    }
}
