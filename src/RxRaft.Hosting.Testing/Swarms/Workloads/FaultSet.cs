using System.Collections.Immutable;

namespace RxRaft.Testing;

/// <summary>Some of <see cref="Faults.OfWorkloads"/>. Immutable.</summary>
internal sealed class FaultSet(IEnumerable<Fault> faults)
{
    private readonly ImmutableHashSet<Fault> faults = [.. faults];

    public static FaultSet None { get; } = new([]);

    public static FaultSet Basic { get; } = new([Faults.Isolation, Faults.OneWayPartition, Faults.PowerOff]);

    /// <summary>In the order of the catalogue.</summary>
    public IReadOnlyList<string> Names => [.. Faults.OfWorkloads.Where(Has).Select(fault => fault.Name)];

    public bool LosesDisks => HasAny(Faults.LostDisk, Faults.OutdatedDisk);

    public bool Has(Fault fault) => faults.Contains(fault);

    public bool HasAny(params IEnumerable<Fault> some) => faults.Overlaps(some);

    public FaultSet With(Fault fault, bool isIncluded = true) => new(isIncluded ? faults.Add(fault) : faults.Remove(fault));

    public FaultSet Intersect(IEnumerable<Fault> allowed) => new(faults.Intersect(allowed));

    /// <summary>Returns a text such as <c>isolation, crash</c>, or <c>none</c>.</summary>
    public override string ToString() => string.Join(", ", Names.DefaultIfEmpty("none"));
}
