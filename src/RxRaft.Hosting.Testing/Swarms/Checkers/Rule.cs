using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>A named condition of one simulation.</summary>
internal sealed class Rule
{
    private readonly Func<bool> holds;
    private readonly Func<string>? describe;

    public Rule(string rule, Func<bool> holds, Func<string>? describe = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(rule);
        ArgumentNullException.ThrowIfNull(holds);
        (Name, this.holds, this.describe) = (rule, holds, describe);
    }

    public string Name { get; }

    /// <summary>The last time at which it was seen to hold.</summary>
    public TimeSpan HeldAt { get; private set; }

    public bool HasHeld => HeldAt > TimeSpan.Zero;

    /// <summary>Says what is wrong while the rule does not hold.</summary>
    public string Describe()
    {
        try
        {
            return describe?.Invoke() ?? "";
        }
        catch (Exception failure)
        {
            return $"Its description throws {RunTrace.Format(failure)}";
        }
    }

    /// <summary>Evaluates the condition. An exception, such as that of an assertion, ends the simulation with a trace.</summary>
    public bool Holds(SwarmRun run)
    {
        try
        {
            if (!holds()) return false;
        }
        catch (Exception failure)
        {
            run.Abort(RuleKind.Safety, Name, $"its condition throws {failure}");
        }
        HeldAt = run.Now;
        return true;
    }

    /// <summary>Evaluates the condition, and returns for how long it has been false, at most since a time.</summary>
    public TimeSpan MeasureBreach(SwarmRun run, TimeSpan since) => Holds(run) ? TimeSpan.Zero : run.Now - Durations.Max(HeldAt, since);
}
