namespace RxRaft.Testing;

/// <summary>A point in the middle of a step at which a node crashes.</summary>
/// <param name="EffectNumber">
/// The number of an effect. All effects of all nodes are counted from 1, in the order in which they start. The node that is
/// about to start this effect crashes.
/// </param>
/// <param name="Moment">The moment of the crash within the effect.</param>
/// <remarks>
/// Simulations with the same seed are the same up to the crash. Therefore one simulation can count the points
/// (<see cref="SimulatedCluster.EffectCount"/>), and others can crash at them (<see cref="SimulatedCluster.CrashAt"/>).
/// </remarks>
public readonly record struct CrashPoint(long EffectNumber, CrashMoment Moment)
{
    /// <summary>Returns a text such as <c>before effect 17</c>.</summary>
    public override string ToString() => Moment switch
    {
        CrashMoment.BeforeEffect => TextFormat.Invariant($"before effect {EffectNumber}"),
        CrashMoment.WriteLost => TextFormat.Invariant($"in effect {EffectNumber}, a write that is lost"),
        CrashMoment.WriteCompleted => TextFormat.Invariant($"in effect {EffectNumber}, a write that is durable but not reported"),
    };
}
