using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A node as its callers see it, from any thread: its latest state, its clock, and whether it still runs.</summary>
/// <param name="bootState">The state before the first step.</param>
/// <param name="now">The clock of the node's steps and leases.</param>
internal sealed class LocalNodeView(NodeState bootState, Func<MonotonicTime> now)
{
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MonotonicTime lastStepAsLeader;
    private volatile bool isInObserver;

    public NodeState State { get; private set; } = bootState;

    /// <inheritdoc cref="SimulationHooks.GetClockOffset"/>
    public Func<TimeSpan> GetClockOffset { get; init; } = static () => TimeSpan.Zero;

    /// <summary>The time on the protocol clock.</summary>
    public MonotonicTime Now => now();

    /// <inheritdoc cref="NodeState.ApplicationTime" path="/summary"/>
    public MonotonicTime ApplicationTime => now() + GetClockOffset();

    /// <summary>Completes when the node has stopped; fails with the reason when it has halted.</summary>
    public Task Completion => completion.Task;

    public bool IsRunning => !completion.Task.IsCompleted;

    /// <summary>Takes the state after a step. One call at a time.</summary>
    public void OnStep(NodeState state)
    {
        State = state;
        if (state.Role is Role.Leader) lastStepAsLeader = state.Now;
    }

    /// <summary>Runs the observer of a tool within a step, so that <see cref="DescribeDelay"/> can name it if it blocks.</summary>
    public void RunObserver(IObserver<Transition> observer, Transition step)
    {
        isInObserver = true;
        observer.OnNext(step);
        isInObserver = false;
    }

    /// <param name="reason">Why the node has halted; null if it has stopped on request.</param>
    public void OnStopped(Exception? reason)
    {
        if (reason is null) completion.TrySetResult();
        else completion.TrySetException(reason);
    }

    /// <summary>Says why requests do not complete at the moment.</summary>
    public string DescribeDelay()
    {
        var state = State;
        if (isInObserver && now() - state.Now > state.Options.HeartbeatInterval)
            return $"an observer of ObserveTransitions() blocks the steps of {state.Self}";

        return DelayCauses.Describe(state, now() - MonotonicTime.Max(state.LastLeaderContact, lastStepAsLeader));
    }

    /// <summary>Throws if a request would be useless, because the node has stopped or the caller no longer waits.</summary>
    /// <exception cref="ObjectDisposedException">The node has stopped.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public void ThrowIfStopped(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (IsRunning) return;

        var reason = completion.Task.Exception?.InnerException;
        var status = reason is null ? "has stopped" : $"has halted: {reason.Message}";
        throw new ObjectDisposedException($"Node {State.Self} {status}", reason);
    }
}
