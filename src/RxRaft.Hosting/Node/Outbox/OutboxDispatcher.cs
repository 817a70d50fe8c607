using System.Diagnostics.CodeAnalysis;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Gives an <see cref="OutboxSchedule{T}"/> its inputs, and does what it decides. Thread-safe.</summary>
/// <remarks>All steps run on the observer threads, because they call a function of the user, and may look at a large backlog.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "It lives as long as its node, whose stop ends the timer of the runner.")]
internal sealed class OutboxDispatcher<T>
{
    private readonly NodeRuntime node;
    private readonly Func<Outbox<T>?> getOutbox;
    private readonly OutboxReports reports;
    private readonly SerialScheduler steps;
    private readonly ReducerRunner<OutboxSchedule<T>, OutboxInput<T>, OutboxEffect<T>> schedule;
    private OutboxAttempts<T>? attempts;        // those of the latest lease; only steps use it
    private bool isRefreshQueued;

    /// <param name="node">The node.</param>
    /// <param name="getOutbox">Returns the outbox of the latest state; null if that has none.</param>
    /// <param name="options">The limits.</param>
    /// <param name="reports">Shared by the node's outboxes.</param>
    public OutboxDispatcher(NodeRuntime node, Func<Outbox<T>?> getOutbox, OutboxOptions options, OutboxReports reports)
    {
        (this.node, this.getOutbox, this.reports) = (node, getOutbox, reports);
        steps = new(node.Threads.Observers, node.Threads.ApplicationTimers);
        schedule = new(steps, () => node.View.ApplicationTime, new(options), () => CreateInput(new OutboxEvent.Tick()), Interpret);
    }

    public DateTimeOffset WallClock =>
        new(node.View.State.Clock.GetWallClock(node.View.ApplicationTime) * TimeSpan.TicksPerMillisecond, TimeSpan.Zero);

    public void BeginLease(OutboxAttempts<T> ofLease) => steps.Schedule(() =>
    {
        attempts = ofLease;
        Step(new OutboxEvent.LeaseBegan());
    });

    /// <returns>Completes when no attempt runs.</returns>
    public Task EndLeaseAsync() => PostAndWaitUntilIdle(new OutboxEvent.LeaseEnded());

    /// <summary>Starts no attempt any more, in any lease.</summary>
    /// <returns>Completes when no attempt runs.</returns>
    public Task CloseAsync() => PostAndWaitUntilIdle(new OutboxEvent.Closed());

    /// <summary>Starts no attempt while the value is true.</summary>
    public void SetHandingOver(bool value) => Post(new OutboxEvent.HandOverChanged(value));

    /// <summary>Called when the state may have another outbox. A step reads the latest state, so one that waits is enough.</summary>
    public void Refresh()
    {
        if (Interlocked.Exchange(ref isRefreshQueued, true)) return;

        steps.Schedule(() =>
        {
            Interlocked.Exchange(ref isRefreshQueued, false);
            Step(new OutboxEvent.Tick());
        });
    }

    private Task PostAndWaitUntilIdle(OutboxEvent cause)
    {
        var idle = new TaskCompletionSource();
        steps.Schedule(() =>
        {
            Step(cause);
            schedule.States.FirstAsync(state => state.IsIdle).Subscribe(_ => node.Threads.Observers.Run(idle.SetResult));
        });
        return idle.Task;
    }

    private void Post(OutboxEvent cause) => steps.Schedule(() => Step(cause));

    private void Step(OutboxEvent cause) => schedule.Step(CreateInput(cause));

    private OutboxInput<T> CreateInput(OutboxEvent cause)
    {
        try
        {
            return new(cause, new(WallClock, getOutbox() is { } outbox ? Some(outbox) : None));
        }
        catch (Exception failure)
        {
            return new(cause, new(WallClock, Outbox: None, Problem: FailureText.Describe(failure)));
        }
    }

    private Action Interpret(OutboxEffect<T> effect) => effect switch
    {
        OutboxEffect<T>.Start(var attempt) => () => attempts!.Start(attempt, Post),
        OutboxEffect<T>.SetWorking(var isWorking) => () => reports.SetWorking(this, isWorking),
        OutboxEffect<T>.SetAlarm(var message) => () => reports.SetAlarm(this, AlarmKind.OutboxStuck, message.Case as string),
    };
}
