using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Decides for one member when it joins, starts and stops work, releases partitions and leaves.</summary>
/// <remarks>Each step records its input, and then compares what runs with what should run. So the order of inputs matters little.</remarks>
internal sealed record WorkerSchedule
{
    private enum MemberPhase { Outside, Joining, Holding, Left }

    /// <summary>What has to be done after the latest step.</summary>
    public ImmutableList<WorkerEffect> Effects { get; private init; } = [];

    private MemberPhase Phase { get; init; }

    private int Epoch { get; init; }

    private bool IsLeaving { get; init; }

    /// <summary>Empty unless the lease is held.</summary>
    private ImmutableList<Assignment> Assignments { get; init; } = [];

    private ImmutableSortedSet<int> Works { get; init; } = [];

    private ImmutableSortedSet<int> EndingWorks { get; init; } = [];

    /// <summary>The runs that were started and are still wanted. One that has returned stays, so that it is not started again.</summary>
    private ImmutableSortedSet<RunKey> Wanted { get; init; } = [];

    /// <summary>The runs that have not returned, whether wanted or not.</summary>
    private ImmutableSortedSet<RunKey> Running { get; init; } = [];

    private long Sequence { get; init; }

    /// <summary>The latest report of this epoch, unless it has failed.</summary>
    private Option<WorkerEffect.Report> LastReport { get; init; }

    private bool IsReporting { get; init; }

    public WorkerSchedule Step(WorkerInput input)
    {
        var recorded = (this with { Effects = [] }).Record(input);

        // The end of a run does not change which ones are wanted, and thousands may end together.
        var adjusted = input is WorkerInput.RunEnded ? recorded : recorded.StartAndStopRuns();
        return adjusted.EndWorks().JoinOrLeave().Report();
    }

    private WorkerSchedule Record(WorkerInput input) => input switch
    {
        WorkerInput.LeaseHeld(var epoch) when epoch == Epoch && Phase == MemberPhase.Joining =>
            Emit(new WorkerEffect.Observe(epoch)) with { Phase = MemberPhase.Holding, LastReport = None, IsReporting = false },
        WorkerInput.EpochEnded(var epoch) when epoch == Epoch && Phase != MemberPhase.Left =>
            this with { Phase = MemberPhase.Outside, Assignments = [] },
        WorkerInput.Assigned(var epoch, var assignments) when epoch == Epoch && Phase == MemberPhase.Holding =>
            this with { Assignments = assignments },
        WorkerInput.ReportEnded(var sequence, var isApplied) when sequence == Sequence =>
            this with { IsReporting = false, LastReport = isApplied ? LastReport : None },
        WorkerInput.WorkAdded(var work) when IsLeaving => this with { EndingWorks = EndingWorks.Add(work) },
        WorkerInput.WorkAdded(var work) => this with { Works = Works.Add(work) },
        WorkerInput.WorkRemoved(var work) when Works.Contains(work) =>
            this with { Works = Works.Remove(work), EndingWorks = EndingWorks.Add(work) },
        WorkerInput.RunEnded(var run) => this with { Running = Running.Remove(run) },
        WorkerInput.LeaveRequested => this with { IsLeaving = true, Works = [], EndingWorks = EndingWorks.Union(Works) },
        _ => this,
    };

    private WorkerSchedule Emit(params IEnumerable<WorkerEffect> effects) => this with { Effects = Effects.AddRange(effects) };

    private WorkerSchedule StartAndStopRuns()
    {
        var kept = Assignments.Where(assignment => !assignment.IsRevoked);
        var all = Works.SelectMany(_ => kept, (work, one) => new WorkerEffect.Start(new(work, one.Token), one.Number)).ToList();
        var wanted = all.Select(start => start.Run).ToImmutableSortedSet();
        var starts = all.FindAll(start => !Wanted.Contains(start.Run) && !Running.Contains(start.Run));
        var stops = Wanted.Except(wanted).Select(run => new WorkerEffect.Stop(run));
        return Emit([.. stops, .. starts]) with { Wanted = wanted, Running = Running.Union(starts.Select(start => start.Run)) };
    }

    private WorkerSchedule EndWorks()
    {
        var ended = EndingWorks.Where(work => !Running.Any(run => run.Work == work)).ToList();
        return Emit(ended.Select(work => new WorkerEffect.EndWork(work))) with { EndingWorks = EndingWorks.Except(ended) };
    }

    /// <remarks>Both tell the cluster that all earlier work has ended.</remarks>
    private WorkerSchedule JoinOrLeave() =>
        !Running.IsEmpty || Phase == MemberPhase.Left ? this
        : IsLeaving ? Emit(new WorkerEffect.Leave()) with { Phase = MemberPhase.Left }
        : Phase == MemberPhase.Outside ? Emit(new WorkerEffect.Join(Epoch + 1)) with { Phase = MemberPhase.Joining, Epoch = Epoch + 1 }
        : this;

    private WorkerSchedule Report()
    {
        if (Phase != MemberPhase.Holding || IsReporting) return this;

        var revoked = Assignments.Where(assignment => assignment.IsRevoked).Select(assignment => assignment.Token);
        var report = new WorkerEffect.Report(Sequence + 1, !Works.IsEmpty, [.. revoked.Except(Running.Select(run => run.Token))]);
        return LastReport.Exists(last => last.HasWork == report.HasWork && last.Released.IsSupersetOf(report.Released))
            ? this
            : Emit(report) with { Sequence = report.Sequence, LastReport = report, IsReporting = true };
    }
}
