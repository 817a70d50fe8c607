using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>One member of a group, as its own process knows it.</summary>
/// <param name="HealthCheck">See <see cref="WorkOptions.HealthCheck"/>.</param>
/// <param name="StartsOnce">See <see cref="MemberReport.StartsOnce"/>.</param>
internal sealed record LocalMember(MemberKey Key, string Value, int Partitions, string? HealthCheck, bool StartsOnce)
{
    /// <summary>Null until its health check has answered, and always without one.</summary>
    public bool? IsHealthy { get; init; }

    /// <summary>By their numbers.</summary>
    public ImmutableSortedDictionary<int, LocalWork> Works { get; init; } = ImmutableSortedDictionary<int, LocalWork>.Empty;

    /// <summary>By their numbers. Empty unless the lease is held.</summary>
    public ImmutableSortedDictionary<int, Assignment> Assignments { get; init; } = ImmutableSortedDictionary<int, Assignment>.Empty;

    /// <inheritdoc cref="MemberView.GetRestriction"/>
    public MemberStanding Restriction { get; init; }

    /// <summary>Whether a report has named it, so that the cluster may have it.</summary>
    public bool WasReported { get; init; }

    /// <summary>Whether the cluster has confirmed it under the current lease.</summary>
    public bool HasJoined { get; init; }

    /// <summary>Why the cluster has refused it the last time; null if it has not.</summary>
    public string? Refusal { get; init; }

    public bool IsLeaving { get; init; }

    public bool HasLeft => IsLeaving && Works.IsEmpty;

    /// <summary>Each with the number of its partition.</summary>
    public IEnumerable<KeyValuePair<int, Supervisor>> Supervisors => Works.Values.SelectMany(work => work.Supervisors);

    public MemberReport CreateReport()
    {
        var awaitsCheck = HealthCheck is not null && IsHealthy is null;
        var hasWork = !awaitsCheck && Works.Values.Any(work => !work.IsEnding);
        var failedCheck = IsHealthy is false ? HealthCheck : null;
        return new(Key, Value, Partitions, hasWork, HasLeft, failedCheck) { StartsOnce = StartsOnce };
    }

    /// <summary>Describes all work on a partition together. It has made progress only if each work has.</summary>
    public PartitionReport CreateReport(Assignment assignment)
    {
        var all = Works.Values.Select(work => work.Find(assignment.Number)).ToList();
        var granted = all.FindAll(one => one.Token.Is(assignment.Token));
        var worst = granted.MaxBy(one => one.FailureCount);

        // An execution from an earlier ownership does not count: the partition has been given to others since.
        var isActive = all.Exists(one => one.ActiveToken.Exists(token => token >= assignment.FirstToken));
        return new(Key.Group, assignment.Number, assignment.Token)
        {
            IsReleased = assignment.Revocation is not null && !isActive,
            IsStuck = all.Exists(one => one.IsStuck),
            HasProgress = worst is not null && !granted.Exists(one => one.AwaitsProgress),
            Failures = worst?.FailureCount ?? 0,
            Error = (worst?.Failures.Case as FailureStreak)?.Error ?? "",
        };
    }

    /// <summary>Says why this member does not do all its work at the moment; null if it does.</summary>
    /// <remarks>Work that reports nothing may well be healthy while it runs, so only its backoff counts.</remarks>
    public string? FindProblem() =>
        Supervisors.Where(one => one.Value.IsStuck)
            .Select(one => $"the work on partition {one.Key} does not end although its token is cancelled").FirstOrDefault()
        ?? Supervisors.Select(one => one.Value is { Failures.Case: FailureStreak { Error: not "" and var error } } supervisor
                && (supervisor.ReportsProgress || supervisor.Phase is not WorkPhase.Running)
                    ? $"the work on partition {one.Key} has failed with {error}"
                    : null)
            .FirstOrDefault(problem => problem is not null)
        ?? (Refusal is null ? null : $"this process cannot join: {Refusal}")
        ?? (Restriction is MemberStanding.Unhealthy ? ExplainRestriction() : null)
        ?? (IsHealthy is false ? $"the health check '{HealthCheck}' is unhealthy or does not answer" : null);

    /// <returns>Null if it gets its share.</returns>
    public string? ExplainRestriction() => Restriction switch
    {
        MemberStanding.Unhealthy => $"this process gets no work while its health check '{HealthCheck}' is unhealthy or does not answer",
        MemberStanding.OtherNumber => TextFormat.Invariant($"this process waits until the group uses its {Partitions} partitions"),
        MemberStanding.Draining => "this process gives its partitions away, because its node is being removed",
        _ => null,
    };

    /// <summary>Says why an execution is cancelled.</summary>
    public string ExplainStop(int work, int partition) =>
        IsLeaving ? "this process leaves the group"
        : Works[work].IsEnding ? "its caller has cancelled it"
        : Assignments.GetValueOrDefault(partition)?.Revocation switch
        {
            Revocation.Rebalance => "it moves to another process, to spread the load",
            Revocation.Failure => "it moves to another process, after failing here",
            Revocation.Failback => "it fails back to its preferred owner",
            Revocation.Unhealthy => $"the health check '{HealthCheck}' is unhealthy or does not answer",
            Revocation.NewNumber => "the group changes its number of partitions",
            Revocation.Drain => "the node of this process is being removed",
            Revocation.NoWork => "this member had no work for a moment",
            Revocation.Operator => "an operator has cancelled it",
            _ => "this process has lost its lease",
        };
}

/// <param name="Unused">The supervisor of a partition that has had no lease and no execution.</param>
internal sealed record LocalWork(Supervisor Unused, bool IsEnding)
{
    /// <summary>By their partitions. Only those that have a lease or an execution.</summary>
    public ImmutableSortedDictionary<int, Supervisor> Supervisors { get; init; } = ImmutableSortedDictionary<int, Supervisor>.Empty;

    public Supervisor Find(int partition) => Supervisors.GetValueOrDefault(partition) ?? Unused;

    public LocalWork Set(int partition, Supervisor supervisor) => this with
    {
        Supervisors = supervisor is { Token.IsNone: true, Phase: WorkPhase.Idle }
            ? Supervisors.Remove(partition)
            : Supervisors.SetItem(partition, supervisor),
    };
}
