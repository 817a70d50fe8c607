using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>A timer. When it fires, it adds an item to the outbox.</summary>
/// <param name="Id">That of the command that has set it.</param>
/// <param name="Due">In ticks of the elapsed time, or of the wall clock.</param>
/// <param name="IsWallClock">Which of the two.</param>
internal sealed record JobTimer(int Id, long Due, bool IsWallClock);

/// <param name="Timers">In the order in which they were set.</param>
/// <param name="Jobs">The value of each item occurs only once in a run.</param>
internal sealed record JobState(ImmutableList<JobTimer> Timers, Outbox<int> Jobs);

internal enum JobAction { StartTimer, SetWallClockTimer, CancelTimer, Fire, AddJobs, RemoveJob }

/// <param name="Action">What to do.</param>
/// <param name="Id">Unique in a run for a new timer or new jobs; otherwise the timer.</param>
/// <param name="Ticks">The duration or the wall-clock time of a new timer.</param>
/// <param name="Text">The group of new jobs, or the key of the one to remove.</param>
internal sealed record JobCommand(JobAction Action, int Id = 0, long Ticks = 0, string? Text = null);

/// <summary>A state machine with timers of both kinds and an outbox.</summary>
/// <param name="onJobAdded">Gets each new item of a committed command, and the one before it in its group. Every node calls it.</param>
internal sealed class JobStateMachine(Action<OutboxItem<int>, OutboxItem<int>?> onJobAdded) : PlainStateMachine<JobState, JobCommand, bool>
{
    /// <summary>Some plans send snapshots in tiny chunks, so the state must stay small.</summary>
    private const int MaxTimers = 5, MaxJobs = 6;

    public override JobState InitialState => new([], new Outbox<int>("job"));

    public override RaftTimer<JobState>? GetNextTimer(JobState state) => Earliest([.. state.Timers.Select(timer => timer.IsWallClock
        ? At(new DateTimeOffset(timer.Due, TimeSpan.Zero), new JobCommand(JobAction.Fire, timer.Id))
        : At(new TimeSpan(timer.Due), new JobCommand(JobAction.Fire, timer.Id)))]);

    /// <remarks>Unlike a real state machine, it does not ask whether a timer is due: that would hide one that fires early.</remarks>
    public override (JobState State, bool Result) Apply(JobState state, JobCommand command, ApplyContext context)
    {
        var (timers, jobs, id) = (state.Timers, state.Jobs, command.Id);
        var hasRoom = timers.Count < MaxTimers;
        return (command.Action switch
        {
            JobAction.StartTimer when hasRoom =>
                new(timers.Add(new(id, context.ElapsedTime.Ticks + command.Ticks, IsWallClock: false)), jobs),
            JobAction.SetWallClockTimer when hasRoom => new(timers.Add(new(id, command.Ticks, IsWallClock: true)), jobs),
            JobAction.CancelTimer when !timers.IsEmpty => new(timers.RemoveAt(0), jobs),
            JobAction.Fire when timers.Find(timer => timer.Id == id) is { } timer => new(timers.Remove(timer), Add(jobs, id, context)),
            JobAction.AddJobs when jobs.Items.Count < MaxJobs =>
                new(timers, Add(Add(jobs, id, context, command.Text), -id, context, command.Text)),
            JobAction.RemoveJob => new(timers, jobs.Remove(command.Text!)),
            _ => state,
        }, true);
    }

    private Outbox<int> Add(Outbox<int> jobs, int value, ApplyContext context, string? group = null)
    {
        var more = jobs.Add(value, context, group);
        if (!context.IsLookahead) onJobAdded(more.Items[^1], group is null ? null : jobs.Items.FindLast(item => item.Group == group));
        return more;
    }
}
