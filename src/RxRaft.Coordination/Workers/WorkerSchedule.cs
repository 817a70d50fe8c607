using Next = RxRaft.Decision<RxRaft.Hosting.WorkerSchedule, RxRaft.Hosting.WorkerEffect>;
using Supervisors = LanguageExt.Map<RxRaft.Protocol.Ascending<int>, int, RxRaft.Supervisor>;

namespace RxRaft.Hosting;

/// <summary>Decides for one member of a group when it joins, reports and leaves. A <see cref="Supervisor"/> decides each run.</summary>
/// <remarks>Each step records its input, and then compares what runs with what should run. So the order of inputs matters little.</remarks>
internal sealed record WorkerSchedule : IReducer<WorkerSchedule, WorkerInput, WorkerEffect>
{
    public static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(500);

    /// <summary>A refusal rarely ends soon, and each one is an entry in the log.</summary>
    private static readonly TimeSpan RefusalBackoff = TimeSpan.FromSeconds(3);

    private enum MemberPhase { Outside, Joining, Holding, Left }

    public MonotonicTime Deadline => MonotonicTime.Min(RetryAt, Deadlines.Min.Match(first => first.Time, MonotonicTime.Never));

    private MemberPhase Phase { get; init; }

    private int Epoch { get; init; }

    private bool IsLeaving { get; init; }

    /// <summary>The end of the backoff after a join or a report that has failed.</summary>
    private MonotonicTime RetryAt { get; init; } = MonotonicTime.Never;

    /// <summary>By their numbers. Empty unless the lease is held.</summary>
    private Map<Ascending<int>, int, Assignment> Assignments { get; init; }

    private Map<Ascending<int>, int, Work> Works { get; init; }

    /// <summary>The deadlines of the supervisors. There may be thousands, so a step must not read them all.</summary>
    private Set<Ascending<(MonotonicTime Time, RunKey Run)>, (MonotonicTime Time, RunKey Run)> Deadlines { get; init; }

    private long Sequence { get; init; }

    /// <summary>The latest report of this epoch, unless it has failed.</summary>
    private Option<WorkerEffect.Report> LastReport { get; init; }

    private bool IsReporting { get; init; }

    /// <summary>Whether something has changed that may need a report.</summary>
    private bool NeedsReport { get; init; }

    public Next Step(WorkerInput input, MonotonicTime now) => Record(input, now)
        .Then(schedule => schedule.EndWorks())
        .Then(schedule => schedule.JoinOrLeave())
        .Then(schedule => schedule.Report());

    /// <summary>Returns each supervisor with the number of its partition.</summary>
    public Seq<(int Partition, Supervisor Supervisor)> GetSupervisors()
    {
        var all = Seq<(int, Supervisor)>();
        foreach (var (_, work) in Works)
            foreach (var entry in work.Supervisors)
                all = all.Add(entry);
        return all;
    }

    private Next Record(WorkerInput input, MonotonicTime now) => (Phase, input) switch
    {
        (MemberPhase.Joining, WorkerInput.JoinFailed(var epoch, var isRefused)) when epoch == Epoch =>
            this with { Phase = MemberPhase.Outside, RetryAt = now + (isRefused ? RefusalBackoff : RetryBackoff) },
        (MemberPhase.Joining, WorkerInput.LeaseHeld(var epoch)) when epoch == Epoch => new Next(
            this with { Phase = MemberPhase.Holding, LastReport = None, IsReporting = false, NeedsReport = true },
            new WorkerEffect.Observe(epoch)),
        (MemberPhase.Joining or MemberPhase.Holding, WorkerInput.LeaseLost(var epoch)) when epoch == Epoch =>
            (this with { Phase = MemberPhase.Outside, Assignments = default, RetryAt = MonotonicTime.Never }).AdjustRuns(now),
        (MemberPhase.Holding, WorkerInput.Assigned(var epoch, var assignments)) when epoch == Epoch => Assign(assignments).AdjustRuns(now),
        (MemberPhase.Holding, WorkerInput.ReportEnded(var sequence, var isApplied)) when sequence == Sequence && IsReporting => isApplied
            ? this with { IsReporting = false }
            : this with { IsReporting = false, LastReport = None, NeedsReport = true, RetryAt = now + RetryBackoff },

        (_, WorkerInput.WorkAdded(var work)) => (this with { Works = Works.Add(work, new(IsEnding: IsLeaving)) }).AdjustRuns(now),
        (_, WorkerInput.WorkRemoved(var work)) when Works.ContainsKey(work) => BeginEnd(work).AdjustRuns(now),
        (_, WorkerInput.LeaveRequested) =>
            Works.Keys.ToSeq().Fold(this with { IsLeaving = true }, (schedule, work) => schedule.BeginEnd(work)).AdjustRuns(now),
        (_, WorkerInput.RunEnded(var run, var outcome)) => Supervise(run, outcome, now),
        (_, WorkerInput.Tick) => (RetryAt <= now ? this with { RetryAt = MonotonicTime.Never } : this).TickSupervisors(now),
        _ => this,
    };

    private WorkerSchedule Assign(Seq<Assignment> assignments) => this with
    {
        Assignments = assignments.Fold(default(Map<Ascending<int>, int, Assignment>), (all, one) => all.Add(one.Number, one)),
    };

    private WorkerSchedule BeginEnd(int work) => this with { Works = Works.SetItem(work, Works[work] with { IsEnding = true }) };

    private Next AdjustRuns(MonotonicTime now)
    {
        var changes = Seq<(RunKey Run, SupervisorInput Input)>();
        foreach (var (number, work) in Works)
        {
            foreach (var (partition, supervisor) in work.Supervisors)
                if (supervisor.Token.IsSome && (work.IsEnding || Assignments.Find(partition).Case is not Assignment { IsRevoked: false }))
                    changes = changes.Add((new(number, partition), new SupervisorInput.Withdrawn()));

            foreach (var (partition, assignment) in Assignments)
                if (!work.IsEnding && !assignment.IsRevoked && !work.Find(partition).Token.Is(assignment.Token))
                    changes = changes.Add((new(number, partition), new SupervisorInput.Granted(assignment.Token, assignment.Probation)));
        }

        return new Next(this with { NeedsReport = true }).ThenEach(changes, (schedule, one) => schedule.Supervise(one.Run, one.Input, now));
    }

    private Next TickSupervisors(MonotonicTime now)
    {
        var decision = new Next(this);
        foreach (var (time, run) in Deadlines)
        {
            if (time > now) break;
            decision = decision.Then(schedule => schedule.Supervise(run, new SupervisorInput.Tick(), now));
        }

        return decision;
    }

    private Next Supervise(RunKey run, SupervisorInput input, MonotonicTime now)
    {
        var work = Works[run.Work];
        var before = work.Find(run.Partition);
        var (after, effects) = before.Step(input, now);

        var deadlines = Deadlines.Remove((before.Deadline, run));
        var updated = this with
        {
            Works = Works.SetItem(run.Work, work.Set(run.Partition, after)),
            Deadlines = after.Deadline == MonotonicTime.Never ? deadlines : deadlines.Add((after.Deadline, run)),
        };
        var needsReport = NeedsReport
            || Assignments.Find(run.Partition).Exists(one => one.IsRevoked || updated.FindHealthChange(one).IsSome);
        var decision = new Next(updated with { NeedsReport = needsReport }, effects.Map(ToOwnEffect).Strict());
        var hasBecomeStuck = after.Health == WorkHealth.Stuck && before.Health != WorkHealth.Stuck;
        return hasBecomeStuck ? decision.With(new WorkerEffect.WarnOfStuckRun(run)) : decision;

        WorkerEffect ToOwnEffect(SupervisorEffect effect) =>
            effect == SupervisorEffect.Start ? new WorkerEffect.Start(run, (long)after.Token) : new WorkerEffect.Cancel(run);
    }

    private Next EndWorks()
    {
        var decision = new Next(this);
        foreach (var (number, work) in Works)
            if (work.IsEnding && work.Supervisors.IsEmpty)
                decision = decision.Then(schedule =>
                    new(schedule with { Works = schedule.Works.Remove(number) }, new WorkerEffect.EndWork(number)));
        return decision;
    }

    /// <remarks>A join does not wait for the runs of the lost lease: one that hangs would keep all other partitions idle.</remarks>
    private Next JoinOrLeave() => (Phase, IsLeaving) switch
    {
        (not MemberPhase.Left, true) when Works.IsEmpty => new Next(this with { Phase = MemberPhase.Left }, new WorkerEffect.Leave()),
        (MemberPhase.Outside, false) when RetryAt == MonotonicTime.Never => new Next(
            this with { Phase = MemberPhase.Joining, Epoch = Epoch + 1 },
            new WorkerEffect.Join(Epoch + 1, GetSupervisors().Map(running => running.Partition).Strict())),
        _ => this,
    };

    private Next Report()
    {
        if (Phase != MemberPhase.Holding || !NeedsReport || IsReporting || RetryAt != MonotonicTime.Never) return this;

        var assignments = Assignments.Values.ToSeq().Strict();
        var report = new WorkerEffect.Report(
            Sequence + 1,
            HasWork: Works.Exists(work => !work.IsEnding),
            Released: assignments.Filter(one => one.IsRevoked && !IsActiveOn(one)).Map(one => one.Token).Strict(),
            Health: assignments.Choose(FindHealthChange).Strict());
        var informed = this with { NeedsReport = false };
        return LastReport.Exists(last => Covers(last, report))
            ? informed
            : new Next(informed with { Sequence = report.Sequence, LastReport = report, IsReporting = true }, report);
    }

    private static bool Covers(WorkerEffect.Report last, WorkerEffect.Report next)
    {
        var released = new Set<Ascending<long>, long>(last.Released);
        var health = new Set<Ascending<(long, WorkHealth)>, (long, WorkHealth)>(last.Health.Map(one => (one.Token, one.Health)));
        return last.HasWork == next.HasWork
            && next.Released.ForAll(released.Contains)
            && next.Health.ForAll(one => health.Contains((one.Token, one.Health)));
    }

    /// <summary>A run from an earlier ownership does not count: the partition has been given to others since.</summary>
    private bool IsActiveOn(Assignment assignment) =>
        Works.Exists(work => work.Find(assignment.Number).ActiveToken.Exists(token => token >= assignment.FirstToken));

    /// <summary>Uses the worst health of all work on the partition. Single failures and normal stops are not reported.</summary>
    private Option<HealthChange> FindHealthChange(Assignment assignment)
    {
        var supervisors = Works.Values.ToSeq().Map(work => work.Find(assignment.Number)).Strict();
        if (supervisors.FindBest(one => (int)one.Health).Case is not Supervisor worst) return None;

        var health = (worst.Health, worst.Token.IsSome) switch
        {
            (WorkHealth.Stuck, _) => IsActiveOn(assignment) ? WorkHealth.Stuck : WorkHealth.Failing,
            (_, false) => assignment.Health,
            (WorkHealth.Working, _) when worst.Phase is WorkPhase.Stopping => assignment.Health,
            (WorkHealth.Unproven, _) => assignment.IsProbe && worst.Failures.IsSome ? WorkHealth.Failing : assignment.Health,
            _ => worst.Health,
        };
        return health == assignment.Health ? None : new HealthChange(assignment.Token, health, worst.Probation);
    }

    /// <param name="Supervisors">By their partitions. Only those that have a lease or a run.</param>
    private sealed record Work(bool IsEnding, Supervisors Supervisors = default)
    {
        private static readonly Supervisor Unused = new();

        public Supervisor Find(int partition) => Supervisors.Find(partition).IfNone(Unused);

        public Work Set(int partition, Supervisor supervisor) => this with
        {
            Supervisors = supervisor is { Token.IsNone: true, Phase: WorkPhase.Idle }
                ? Supervisors.Remove(partition)
                : Supervisors.AddOrUpdate(partition, supervisor),
        };
    }
}
