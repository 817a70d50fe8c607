using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Verification.Workers;

/// <summary>The time in which one process has done the work.</summary>
/// <param name="Process">Its id.</param>
/// <param name="Services">The first and the last write of each service.</param>
internal sealed record ActivePeriod(int Process, ImmutableDictionary<string, (TimeSpan First, TimeSpan Last)> Services)
{
    public TimeSpan Start => Services.Values.Min(writes => writes.First);

    public TimeSpan LatestStart => Services.Values.Max(writes => writes.First);

    public TimeSpan EarliestEnd => Services.Values.Min(writes => writes.Last);

    public TimeSpan End => Services.Values.Max(writes => writes.Last);
}

/// <summary>What the singleton services of all processes have done. It knows neither leases nor fencing tokens.</summary>
/// <param name="Periods">Oldest first.</param>
/// <param name="Violation">The first overlap, or the first gap within a period.</param>
internal sealed record WorkRecord(ImmutableList<ActivePeriod> Periods, Option<string> Violation)
{
    public static readonly WorkRecord Empty = new([], None);

    /// <summary>A service writes at least 20 times a second. The rest is for a busy machine.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(1);

    public WorkRecord Add(int process, string service, TimeSpan now)
    {
        if (Violation.IsSome) return this;

        var periods = Periods.Exists(period => period.Process == process) ? Periods : Periods.Add(new(process, []));
        var active = periods[^1];
        if (active.Process != process)
            return this with { Violation = $"Overlap: {service} works in process {process} after process {active.Process} has begun" };

        var (first, last) = active.Services.TryGetValue(service, out var writes) ? writes : (now, now);
        if (now - last > MaxSilence)
            return this with { Violation = $"Gap: {service} has paused for {(now - last).TotalSeconds:0.0} s in process {process}" };

        var extended = active with { Services = active.Services.SetItem(service, (first, now)) };
        return this with { Periods = periods.SetItem(periods.Count - 1, extended) };
    }
}
