using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Next = RxRaft.Decision<RxRaft.Coordination.WorkerSchedule, RxRaft.Coordination.WorkerEffect>;

namespace RxRaft.Coordination;

/// <summary>Decides for all members in one process when it holds a lease, and what it reports. Supervisors decide the executions.</summary>
/// <remarks>
/// The process opens a lease, observes its assignments, and only then announces its members: one that cannot see partitions must not get
/// any. One report is under way at a time, and carries all that has changed meanwhile.
/// </remarks>
internal sealed record WorkerSchedule : IReducer<WorkerSchedule, WorkerInput, WorkerEffect>
{
    /// <summary>A refusal rarely ends soon, and each one is an entry in the log.</summary>
    private static readonly TimeSpan RefusalBackoff = TimeSpan.FromSeconds(3);

    /// <summary>Enough for a failover. Without a cluster, a longer wait would only delay the end of the process.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private enum LeasePhase { Outside, Opening, Observing, Holding, Ended }

    /// <summary>A member that has left stays until the cluster knows that.</summary>
    public ImmutableSortedDictionary<Guid, LocalMember> Members { get; private init; } = ImmutableSortedDictionary<Guid, LocalMember>.Empty;

    /// <summary>Changes when a lease is no longer held or awaited.</summary>
    public int Epoch { get; private init; } = 1;

    public MonotonicTime Deadline =>
        MonotonicTime.Min(MonotonicTime.Min(RetryAt, RejoinAt), Deadlines.IsEmpty ? MonotonicTime.Never : Deadlines.Min.Time);

    private LeasePhase Phase { get; init; }

    private LeaseId Lease { get; init; }

    /// <summary>The number of members that have not left.</summary>
    private int ActiveCount { get; init; }

    /// <summary>Why the process holds no lease, or cannot report; null if nothing is known against it.</summary>
    private Obstacle? Obstacle { get; init; }

    /// <summary>The kind of the latest obstacle that was logged, until a report is applied. Retries must not fill the log.</summary>
    private WorkerNotice? LastNotice { get; init; }

    /// <summary>Whether no lease has failed or ended so far. A first request that is still under way is no problem.</summary>
    private bool IsStarting => Epoch == 1;

    /// <summary>The end of the backoff after a lease or a report that has failed.</summary>
    private MonotonicTime RetryAt { get; init; } = MonotonicTime.Never;

    /// <summary>When the members that were refused try again.</summary>
    private MonotonicTime RejoinAt { get; init; } = MonotonicTime.Never;

    /// <summary>The deadlines of the supervisors. There may be thousands, so a step must not read them all.</summary>
    private ImmutableSortedSet<(MonotonicTime Time, ExecutionKey Run)> Deadlines { get; init; } = [];

    /// <summary>The members that the latest view has named.</summary>
    private ImmutableSortedSet<Guid> Viewed { get; init; } = [];

    private UnsentChanges Unsent { get; init; } = UnsentChanges.Empty;

    /// <summary>What the report with <see cref="Sequence"/> names, while that is under way.</summary>
    private UnsentChanges? Sent { get; init; }

    private long Sequence { get; init; }

    public Next Step(WorkerInput input, MonotonicTime now) => Record(input, now).Then(one => one.HoldLease()).Then(one => one.Report());

    /// <summary>Says for each member that does not do all its work, why not.</summary>
    public IEnumerable<string> FindProblems() =>
        from member in Members.Values
        where !member.HasLeft
        let obstacle = Obstacle?.Problem ?? (IsStarting ? null : "the cluster has not answered yet")
        let problem = member.FindProblem() ?? (member.HasJoined || obstacle is null ? null : $"this process has not joined: {obstacle}")
        where problem is not null
        select $"In the group '{member.Key.Group}', {problem}";

    private Next Record(WorkerInput input, MonotonicTime now) => (Phase, input) switch
    {
        (_, WorkerInput.Joined joined) => Join(joined, now),
        (_, WorkerInput.HealthChanged(var id, var isHealthy)) when Members.GetValueOrDefault(id) is { IsLeaving: false } member =>
            Set(member with { IsHealthy = isHealthy }).MarkUnsent(id),
        (_, WorkerInput.LeaveRequested(var id)) => Leave(id, now),
        (_, WorkerInput.WorkAdded added) => AddWork(added, now),
        (_, WorkerInput.WorkRemoved(var id, var work)) => EndWork(id, work, now),
        (_, WorkerInput.RunChanged(var run, var change)) => Supervise(run, change, now),

        (LeasePhase.Opening, WorkerInput.LeaseHeld(var epoch, var lease)) when epoch == Epoch =>
            new Next(this with { Phase = LeasePhase.Observing, Lease = lease }, new WorkerEffect.Observe(epoch, lease)),
        (_, WorkerInput.LeaseFailed(var epoch, var obstacle)) when epoch == Epoch => DropLease(now).Then(one => one.BackOff(obstacle, now)),
        (_, WorkerInput.LeaseLost(var epoch, var reason)) when epoch == Epoch =>
            (this with { Obstacle = new($"its lease is lost: {reason}", IsRefusal: true) }).DropLease(now)
                .With(new WorkerEffect.Log(WorkerNotice.LeaseLost, Group: "", reason)),
        (_, WorkerInput.ObservationFailed(var epoch, var obstacle)) when epoch == Epoch => Note(obstacle),
        (LeasePhase.Observing, WorkerInput.Assigned(var epoch, _)) when epoch == Epoch =>
            this with { Phase = LeasePhase.Holding, Unsent = Unsent with { Members = [.. Members.Keys] } },
        (LeasePhase.Holding, WorkerInput.Assigned(var epoch, var views)) when epoch == Epoch => Assign(views, now),

        (_, WorkerInput.ReportApplied(var sequence, var refusals)) when sequence == Sequence && Sent is { } sent =>
            Confirm(sent, refusals, now),
        (_, WorkerInput.ReportFailed(var sequence, var obstacle)) when sequence == Sequence && Sent is { } sent =>
            (this with { Sent = null, Unsent = Unsent.Union(sent) }).BackOff(obstacle, now),
        (not LeasePhase.Ended, WorkerInput.Ended) => DropLease(now).Then(one => one.End(now)),
        (_, WorkerInput.Tick) => EndBackoffs(now).TickSupervisors(now),
        _ => this,
    };

    private WorkerSchedule Set(LocalMember member) => this with { Members = Members.SetItem(member.Key.Id, member) };

    private WorkerSchedule MarkUnsent(Guid member) => this with { Unsent = Unsent.Add(member) };

    private Next ForEach<T>(IEnumerable<T> items, Func<WorkerSchedule, T, Next> rule)
    {
        var (state, effects) = (this, Seq<WorkerEffect>());
        foreach (var item in items)
        {
            (state, var added) = rule(state, item);
            foreach (var effect in added) effects = effects.Add(effect);
        }

        return new(state, effects);
    }

    private Next Join(WorkerInput.Joined input, MonotonicTime now)
    {
        var (id, group, value, partitions, check, startsOnce) = input;
        var joined = Set(new(new(group, id), value, partitions, check, startsOnce)).MarkUnsent(id) with { ActiveCount = ActiveCount + 1 };
        return Phase == LeasePhase.Ended ? joined.Leave(id, now)
            : check is null ? joined
            : new Next(joined, new WorkerEffect.WatchHealth(id, check));
    }

    private Next Leave(Guid id, MonotonicTime now)
    {
        if (Members.GetValueOrDefault(id) is not { IsLeaving: false } member) return this;

        var leaving = Set(member with { IsLeaving = true });
        return member.Works.IsEmpty ? leaving.EndMember(id) : leaving.ForEach(member.Works.Keys, (one, work) => one.EndWork(id, work, now));
    }

    private Next EndMember(Guid id)
    {
        var ended = this with { ActiveCount = ActiveCount - 1 };

        // A member that was reported is without a lease only after a loss. It must not wait for the cluster that has just failed.
        var timeout = Phase is LeasePhase.Outside or LeasePhase.Opening ? TimeSpan.Zero : LeaveTimeout;
        return Members[id].WasReported && Phase != LeasePhase.Ended
            ? new(ended.MarkUnsent(id), new WorkerEffect.EndMember(id, timeout))
            : new Next(ended with { Members = Members.Remove(id) }, new WorkerEffect.EndMember(id, TimeSpan.Zero));
    }

    private Next End(MonotonicTime now) => (this with { Phase = LeasePhase.Ended }).ForEach(Members.Values, (one, member) =>
        member.HasLeft ? new(one, new WorkerEffect.EndMember(member.Key.Id, TimeSpan.Zero)) : one.Leave(member.Key.Id, now));

    private Next AddWork(WorkerInput.WorkAdded added, MonotonicTime now)
    {
        if (Members.GetValueOrDefault(added.Member) is not { IsLeaving: false } member)
            return new(this, new WorkerEffect.EndWork(added.Work));

        return Set(member with { Works = member.Works.Add(added.Work, new(new(added.ReportsProgress), IsEnding: false)) })
            .MarkUnsent(added.Member)
            .ForEach(member.Assignments.Keys, (one, number) => one.Adjust(new(added.Member, added.Work, number), now));
    }

    private Next EndWork(Guid id, int number, MonotonicTime now)
    {
        if (Members.GetValueOrDefault(id)?.Works.GetValueOrDefault(number) is not { IsEnding: false } work) return this;

        var ending = Set(Members[id] with { Works = Members[id].Works.SetItem(number, work with { IsEnding = true }) }).MarkUnsent(id);
        return work.Supervisors.IsEmpty
            ? ending.RemoveWork(id, number)
            : ending.ForEach(work.Supervisors.Keys, (one, partition) => one.Adjust(new(id, number, partition), now));
    }

    private Next RemoveWork(Guid id, int number)
    {
        var member = Members[id] with { Works = Members[id].Works.Remove(number) };

        // The cluster may know failures of this work, which would otherwise count against the rest.
        var unsent = member.Works.IsEmpty ? Unsent : member.Assignments.Keys.Aggregate(Unsent, (all, partition) => all.Add(id, partition));
        var removed = new Next(Set(member) with { Unsent = unsent }, new WorkerEffect.EndWork(number));
        return member.HasLeft ? removed.Then(one => one.EndMember(id)) : removed;
    }

    /// <remarks>The next lease does not wait for the executions of this one: one that hangs would keep all others idle.</remarks>
    private Next DropLease(MonotonicTime now)
    {
        var outside = this with { Phase = LeasePhase.Outside, Epoch = Epoch + 1, Sent = null, RetryAt = MonotonicTime.Never };
        return outside.Assign([], now)
            .Then(one => one.ForEach(one.Members.Values, (state, member) => state.Set(member with { HasJoined = false })));
    }

    /// <remarks>The process keeps trying also after a refusal. An exception would stop the host, and perhaps a needed voter.</remarks>
    private Next BackOff(Obstacle obstacle, MonotonicTime now) =>
        (this with { RetryAt = now + (obstacle.IsRefusal ? RefusalBackoff : RequestRetries.RetryBackoff) }).Note(obstacle);

    private Next Note(Obstacle obstacle)
    {
        var notice = obstacle.IsRefusal ? WorkerNotice.JoinRefused : WorkerNotice.JoinDelayed;
        var noted = this with { Obstacle = obstacle, LastNotice = notice };
        return LastNotice == notice ? noted : new Next(noted, new WorkerEffect.Log(notice, Group: "", obstacle.Problem));
    }

    private WorkerSchedule EndBackoffs(MonotonicTime now)
    {
        var waited = RetryAt <= now ? this with { RetryAt = MonotonicTime.Never } : this;
        return now < RejoinAt ? waited : Members.Values.Where(member => member.Refusal is not null)
            .Aggregate(waited with { RejoinAt = MonotonicTime.Never }, (one, member) => one.MarkUnsent(member.Key.Id));
    }

    private Next Assign(ImmutableArray<MemberView> views, MonotonicTime now)
    {
        var named = views.Select(view => view.Id).ToImmutableSortedSet();
        var emptied = Viewed.Except(named).Select(id => new MemberView(id, MemberStanding.Ready, []));
        return (this with { Viewed = named }).ForEach(views.Concat(emptied), (one, view) => one.Assign(view, now));
    }

    private Next Assign(MemberView view, MonotonicTime now)
    {
        if (Members.GetValueOrDefault(view.Id) is not { } before) return this;
        if (before.Restriction == view.Restriction && before.Assignments.Values.SequenceEqual(view.Assignments)) return this;

        var assignments = view.Assignments.ToImmutableSortedDictionary(one => one.Number, one => one);
        var member = before with { Assignments = assignments, Restriction = view.Restriction };
        var changed = view.Assignments.Where(one => one != before.Assignments.GetValueOrDefault(one.Number)).Select(one => one.Number)
            .Concat(before.Assignments.Keys.Where(number => !assignments.ContainsKey(number)));
        var adjusted = Set(member).ForEach(changed, (one, number) => one.Reassign(member, number, now));
        return view.Restriction != before.Restriction && member.ExplainRestriction() is { } text
            ? adjusted.With(new WorkerEffect.Log(WorkerNotice.ShareWithheld, member.Key.Group, text))
            : adjusted;
    }

    /// <remarks>A fresh assignment needs no report. For any other, the cluster may wait for an answer, or know an old state.</remarks>
    private Next Reassign(LocalMember member, int number, MonotonicTime now)
    {
        var needsReport = member.Assignments.GetValueOrDefault(number) is { } assignment
            && (assignment.Revocation is not null || assignment.IsOffer || assignment.Token != assignment.FirstToken
                || member.Works.Values.Any(work => work.Find(number).IsStuck));
        var adjusted = (needsReport ? this with { Unsent = Unsent.Add(member.Key.Id, number) } : this)
            .ForEach(member.Works.Keys, (one, work) => one.Adjust(new(member.Key.Id, work, number), now));

        // Work in its backoff has no execution whose end would be logged.
        return member.Assignments.GetValueOrDefault(number) is { Revocation: Revocation.Failure }
            ? adjusted.With(new WorkerEffect.Log(
                WorkerNotice.ShareWithheld, member.Key.Group, $"partition {number} moves to the next process, after failing here"))
            : adjusted;
    }

    /// <summary>Tells a supervisor whether its work should run.</summary>
    private Next Adjust(ExecutionKey run, MonotonicTime now) =>
        Members.GetValueOrDefault(run.Member) is { } member && member.Works.GetValueOrDefault(run.Work) is { IsEnding: false }
        && member.Assignments.GetValueOrDefault(run.Partition) is { Revocation: null, IsOffer: false } assignment
            ? Supervise(run, new SupervisorInput.Granted(assignment.Token, assignment.History), now)
            : Supervise(run, new SupervisorInput.Withdrawn(), now);

    private Next TickSupervisors(MonotonicTime now) => ForEach(
        Deadlines.TakeWhile(deadline => deadline.Time <= now), (one, due) => one.Supervise(due.Run, new SupervisorInput.Tick(), now));

    private Next Supervise(ExecutionKey run, SupervisorInput input, MonotonicTime now)
    {
        var member = Members.GetValueOrDefault(run.Member);
        if (member?.Works.GetValueOrDefault(run.Work) is not { } work) return this;

        var before = work.Find(run.Partition);
        var (after, effects) = before.Step(input, now);
        var (updated, deadlines) = (work.Set(run.Partition, after), Deadlines.Remove((before.Deadline, run)));
        var needsReport = member.Assignments.GetValueOrDefault(run.Partition) is { } assignment
            && (assignment.Revocation is not null || (input is not SupervisorInput.Granted && GetSummary(before) != GetSummary(after)));
        var state = Set(member with { Works = member.Works.SetItem(run.Work, updated) }) with
        {
            Deadlines = after.Deadline == MonotonicTime.Never ? deadlines : deadlines.Add((after.Deadline, run)),
            Unsent = needsReport ? Unsent.Add(run.Member, run.Partition) : Unsent,
        };

        var decision = new Next(state, effects.Map(ToOwnEffect).Strict());
        if (after.IsStuck && !before.IsStuck)
            decision = decision.With(new WorkerEffect.Log(WorkerNotice.RunStuck, member.Key.Group, $"{run.Partition}"));
        var hasEnded = updated is { IsEnding: true, Supervisors.IsEmpty: true };
        return hasEnded ? decision.Then(one => one.RemoveWork(run.Member, run.Work)) : decision;

        static (int, bool, bool) GetSummary(Supervisor one) => (one.FailureCount, one.AwaitsProgress, one.IsStuck);

        WorkerEffect ToOwnEffect(SupervisorEffect effect) => effect == SupervisorEffect.Start
            ? new WorkerEffect.Start(run, after)
            : new WorkerEffect.Cancel(run, member.ExplainStop(run.Work, run.Partition));
    }

    private Next HoldLease() => Phase == LeasePhase.Outside && ActiveCount > 0 && RetryAt == MonotonicTime.Never
        ? new Next(this with { Phase = LeasePhase.Opening }, new WorkerEffect.HoldLease(Epoch))
        : this;

    private Next Report()
    {
        if (Phase != LeasePhase.Holding || Unsent.IsEmpty || Sent is not null || RetryAt != MonotonicTime.Never) return this;

        var batch = Unsent.TakeBatch(Members.GetValueOrDefault);
        var members = batch.Members.Select(Members.GetValueOrDefault).OfType<LocalMember>().ToList();
        var partitions =
            from one in batch.Partitions
            let member = Members.GetValueOrDefault(one.Member)
            let assignment = member?.Assignments.GetValueOrDefault(one.Number)
            where assignment is not null
            select member.CreateReport(assignment);
        var report = new WorkerEffect.Report(Lease, Sequence + 1, new(members.Select(member => member.CreateReport())), new(partitions));
        var rest = this with { Unsent = Unsent.Except(batch) };
        if (report.Members.IsEmpty && report.Partitions.IsEmpty) return rest.Report();

        var sending = members.Aggregate(rest, (one, member) => one.Set(member with { WasReported = true }));
        return new(sending with { Sequence = report.Sequence, Sent = batch }, report);
    }

    private Next Confirm(UnsentChanges sent, Arr<MemberRefusal> refusals, MonotonicTime now)
    {
        var problems = refusals.ToImmutableDictionary(refusal => refusal.Member, refusal => refusal.Problem);
        var rejoinAt = refusals.IsEmpty ? RejoinAt : MonotonicTime.Min(RejoinAt, now + RefusalBackoff);
        return (this with { Sent = null, Obstacle = null, LastNotice = null, RejoinAt = rejoinAt })
            .ForEach(sent.Members, (one, id) => one.Confirm(id, problems.GetValueOrDefault(id)));
    }

    private Next Confirm(Guid id, string? refusal)
    {
        if (Members.GetValueOrDefault(id) is not { } member) return this;
        if (member.HasLeft && !Unsent.Members.Contains(id))
            return new(this with { Members = Members.Remove(id) }, new WorkerEffect.EndMember(id, TimeSpan.Zero));

        var confirmed = Set(member with { HasJoined = refusal is null, Refusal = refusal });
        return refusal is null && !member.HasJoined ? new(confirmed, new WorkerEffect.Log(WorkerNotice.Joined, member.Key.Group, $"{id}"))
            : refusal is not null && member.Refusal is null
                ? new Next(confirmed, new WorkerEffect.Log(WorkerNotice.JoinRefused, member.Key.Group, refusal))
            : confirmed;
    }
}
