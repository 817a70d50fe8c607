using System.Collections.Immutable;

namespace RxRaft.Hosting;

/// <summary>What happens to a <see cref="WorkerSchedule"/>. An epoch is one attempt to join, with its own lease.</summary>
internal abstract record WorkerInput
{
    private WorkerInput() { }

    public sealed record Started : WorkerInput;

    public sealed record LeaseHeld(int Epoch) : WorkerInput;

    /// <summary>The join has failed, or its lease is lost.</summary>
    public sealed record EpochEnded(int Epoch) : WorkerInput;

    public sealed record Assigned(int Epoch, ImmutableList<Assignment> Assignments) : WorkerInput;

    public sealed record ReportEnded(long Sequence, bool IsApplied) : WorkerInput;

    /// <summary>A subscription to <c>WhileOwner</c>, or a call of <c>RunWhileOwnerAsync</c>.</summary>
    public sealed record WorkAdded(int Work) : WorkerInput;

    /// <summary>The work was cancelled, or has failed.</summary>
    public sealed record WorkRemoved(int Work) : WorkerInput;

    public sealed record RunEnded(RunKey Run) : WorkerInput;

    public sealed record LeaveRequested : WorkerInput;
}

/// <summary>What a <see cref="WorkerSchedule"/> has decided.</summary>
internal abstract record WorkerEffect
{
    private WorkerEffect() { }

    public sealed record Join(int Epoch) : WorkerEffect;

    public sealed record Observe(int Epoch) : WorkerEffect;

    public sealed record Report(long Sequence, bool HasWork, ImmutableSortedSet<long> Released) : WorkerEffect;

    public sealed record Start(RunKey Run, int Partition) : WorkerEffect;

    public sealed record Stop(RunKey Run) : WorkerEffect;

    /// <summary>Tells the owner of a work that all its runs have ended for ever.</summary>
    public sealed record EndWork(int Work) : WorkerEffect;

    public sealed record Leave : WorkerEffect;
}

/// <summary>Identifies the run of one work on one ownership of a partition.</summary>
internal readonly record struct RunKey(int Work, long Token) : IComparable<RunKey>
{
    public int CompareTo(RunKey other) => (Work, Token).CompareTo((other.Work, other.Token));
}
