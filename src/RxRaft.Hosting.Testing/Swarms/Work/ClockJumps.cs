using RxRaft.Coordination;

namespace RxRaft.Testing;

/// <summary>Moves the wall clock to the next occurrence of a job or timer, so that a run of minutes has many nights.</summary>
internal sealed class ClockJumps(Site site)
{
    /// <summary>Work gets this long before the next jump. A jump stops short of its goal, so that the nodes can compare clocks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5), Margin = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MinJobDistance = TimeSpan.FromSeconds(15), PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>A jump reaches the next 29 February. Anything later stands for "never".</summary>
    private static readonly TimeSpan MaxDistance = TimeSpan.FromDays(4 * 366), MaxTotal = TimeSpan.FromDays(90 * 365);

    private readonly Dictionary<string, TimeSpan> servedAt = [];
    private List<string> failing = [];
    private TimeSpan nextJump;

    public bool IsSuspended { get; set; }

    /// <summary>Whether the run is about to end, so that a job that fails or has never completed gets its jump in any case.</summary>
    public bool IsRunEnding { get; set; }

    private SimulatedCluster Cluster => site.Cluster;

    public void Tick()
    {
        if (IsSuspended || Cluster.Now < nextJump || site.Leader is not { IsPaused: false, RunningNode: { } leader }) return;

        nextJump = Cluster.Now + PollInterval;
        var now = Cluster.GetTrueWallClock();
        var all = FindJobs(leader);
        var running = all.Where(job => !IsWaiting(job.Value, now)).Select(job => job.Key).ToList();
        failing = [.. all.Where(job => job.Value.IsFailing).Select(job => job.Key)];
        var goals = FindWaitingJobs().Where(job => job.Distance > MinJobDistance)
            .Concat(FindTimers(leader, now).Concat(FindLongWaits()).Where(goal => goal.Distance > ServiceScheduler.MaxShortWait))
            .Where(goal => goal.Distance <= MaxDistance && (IsAllowed(goal, running) || IsNeeded(goal)));

        // They take turns, or a job for each minute would hide the nightly one.
        if (goals.MinBy(goal => (servedAt.GetValueOrDefault(goal.Name), goal.Distance)) is { } next) Jump(next);
    }

    /// <summary>Returns the jobs that wait for their next occurrence, as far as the leader knows.</summary>
    public IEnumerable<Goal> FindWaitingJobs()
    {
        if (site.Leader is not { IsPaused: false, RunningNode: { } leader }) return [];

        var now = Cluster.GetTrueWallClock();
        return FindJobs(leader).Where(job => IsWaiting(job.Value, now)).Select(job => new Goal(job.Key, job.Value.DueAt - now));
    }

    /// <remarks>The backoff after deaths is the time in which the processes restart, so a jump must not skip it.</remarks>
    private static bool IsWaiting(JobState job, DateTimeOffset now) => !job.IsRunning && !job.IsDue && !(job.Failures?.HeldUntil > now);

    private static List<KeyValuePair<string, JobState>> FindJobs(RaftNode leader) =>
        [.. leader.Machines.Find<WorkerTable>()?.LatestState.State.Jobs.AsEnumerable() ?? []];

    private static IEnumerable<Goal> FindTimers(RaftNode leader, DateTimeOffset now) =>
        from machine in leader.Machines.All
        where machine is not WorkerStateMachine
        let due = machine.Accept(new NextTimer(leader))
        where due is not null
        select new Goal(
            machine.ProtocolName == Protocol.StateMachineLevel.Main ? "a timer" : $"a timer of '{machine.Name}'", due.Value - now);

    /// <remarks>A jump for anything else would make a running job overdue.</remarks>
    private bool IsAllowed(Goal goal, List<string> runningJobs) =>
        site.Swarm.HasClockJumps && Cluster.SkippedTime < MaxTotal && (runningJobs is [] || runningJobs.Contains(goal.Name));

    private bool IsNeeded(Goal goal) => IsRunEnding && (site.Work.NeverCompleted.Contains(goal.Name) || failing.Contains(goal.Name));

    private IEnumerable<Goal> FindLongWaits() =>
        from process in site.Processes
        where process is { IsServing: true, IsPaused: false }
        from wait in process.Application!.Clock.GetLongWaits()
        where wait.Work.Id is not null
        select new Goal(wait.Work.Id!.Name, wait.Remaining);

    private void Jump(Goal goal)
    {
        servedAt[goal.Name] = Cluster.Now;
        nextJump = Cluster.Now + Interval;
        site.Trace.AddDetail($"the wall clock jumps ahead for {goal.Name}");
        Cluster.AdvanceWallClock(goal.Distance - Margin);

        // A node that noticed the jump before the others would raise WallClockDisagrees for a second.
        foreach (var process in site.Members) process.Application?.Post(_ => process.RunningNode?.Runtime.CheckWallClock());
    }

    public sealed record Goal(string Name, TimeSpan Distance);

    private sealed class NextTimer(RaftNode leader) : IStateMachineVisitor<DateTimeOffset?>
    {
        public DateTimeOffset? Visit<TState>(RaftStateMachine<TState> stateMachine)
        {
            var state = leader.Machines.Get<TState>().LatestState.State;
            try
            {
                return stateMachine.GetNextTimer(state)?.AtWallClock?.Time;
            }
            catch (Exception)
            {
                return null;        // the node raises an alarm for that
            }
        }
    }
}
