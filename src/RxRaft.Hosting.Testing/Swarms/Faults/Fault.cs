namespace RxRaft.Testing;

/// <summary>
/// A kind of fault, or an operator's procedure, that a simulation may inject. <see cref="Faults"/> has the built-in kinds.
/// </summary>
public sealed record Fault
{
    private readonly double? targetedWeight;

    /// <summary>Creates a fault of the application, such as a store that is down. It usually takes 1 to 25 s.</summary>
    /// <param name="name">The name of the fault in traces and statistics.</param>
    /// <param name="begin">Breaks a fake, and passes the repair to <see cref="Incident.OnEnd"/>.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public Fault(string name, Action<Incident> begin)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(begin);
        (Name, Begin) = (name, begin);
    }

    /// <summary>The name that identifies the fault. Faults with the same name are equal.</summary>
    public string Name { get; init; }

    /// <summary>
    /// Selects the processes that the fault can affect, one in each incident. By default null: it affects no particular process.
    /// </summary>
    public Func<SwarmProcess, bool>? Targets { get; init; }

    /// <summary>Whether the fault may continue while liveness is checked. By default false.</summary>
    /// <remarks>
    /// If the fault has <see cref="Targets"/>, enough processes stay healthy. Otherwise your rules must tolerate the fault.
    /// </remarks>
    public bool CanLast { get; init; }

    /// <summary>How likely a seed is to choose this fault, relative to other faults. By default 1.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is not above 0.</exception>
    public double Weight
    {
        get;
        init => field = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(Weight), value, "The weight must be above 0");
    } = 1;

    /// <summary>
    /// How likely this fault is to be injected at an <c>await</c> in the application's work, relative to other faults; 0 for never.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">It is negative, or not finite.</exception>
    /// <remarks>
    /// By default 2 for your own faults. It is 6 for a pause, 3 for a kill, 1 for an isolation and a stop, and 0 for the other built-in
    /// faults. The procedures of the operator ignore it.
    /// </remarks>
    public double TargetedWeight
    {
        get => targetedWeight ?? (IsBuiltIn ? 0 : 2);
        init => targetedWeight = value >= 0 && double.IsFinite(value) ? value
            : throw new ArgumentOutOfRangeException(nameof(TargetedWeight), value, "The weight must be finite, and 0 or more");
    }

    /// <summary>The alarms whose remedy is to end this fault, such as <see cref="AlarmKind.OutboxStuck"/>. By default none.</summary>
    public IReadOnlyList<AlarmKind> Alarms { get; init; } = [];

    internal Action<Incident> Begin { get; }

    /// <summary>Seeds its random numbers instead of <see cref="Name"/>, so that known seeds keep their plans when it is renamed.</summary>
    internal string? RandomKey { get; init; }

    /// <summary>Whether <see cref="Begin"/> is the whole fault, and advances the time. An operator does one at a time.</summary>
    internal bool IsProcedure { get; init; }

    internal bool IsBuiltIn => Begin.Method.Module == typeof(Fault).Module;

    /// <summary>Returns how many further nodes it needs, for a number of members.</summary>
    internal Func<int, int> CountSpareNodes { get; init; } = _ => 0;

    /// <summary>A plan that has one of these leaves this fault out.</summary>
    internal IReadOnlyList<Fault> Conflicts { get; init; } = [];

    internal Func<SwarmDefinition, bool> IsPossible { get; init; } = _ => true;

    /// <summary>Compares the names, so a fault with another <see cref="Weight"/> is still the same one.</summary>
    public bool Equals(Fault? other) => Name == other?.Name;

    /// <inheritdoc/>
    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);

    /// <summary>Returns the <see cref="Name"/>.</summary>
    public override string ToString() => Name;
}
