namespace RxRaft;

/// <summary>The feature levels at which a command, a member, a value of an enum or a derived type is stored.</summary>
/// <remarks>
/// <para>
/// The cluster records the <em>contract</em> of its active level: the stored names and types of the state, the commands and the results.
/// A node whose program has a different contract at that level does not start. So declare each addition and removal with this attribute
/// and the next level. That level becomes active when all nodes support it. The design follows the versioned fields of Kafka's protocol.
/// </para>
/// <para>
/// A member with this attribute must be nullable or have a default. An added member is not written while it has that default, so the
/// default and the attribute must stay as they are. The attribute has no effect within a value that your own serializer writes. Within a
/// value that your own converter writes, it keeps the node from starting.
/// </para>
/// <para>
/// In a positional <c>record struct</c>, the default must be 0, false or null. Reuse the name of a removed member only in a later release
/// than the one that deletes its declaration.
/// </para>
/// </remarks>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class FeatureLevelAttribute : Attribute
{
    internal const int Never = int.MaxValue;

    internal static readonly FeatureLevelAttribute Always = new();

    /// <summary>The first level at which the declaration exists, at least 1. By default 1.</summary>
    /// <remarks>Below this level, a command that uses it is rejected, and <c>Apply</c> must not put it into the state.</remarks>
    public int Added { get; init; } = 1;

    /// <summary>The first level at which the declaration no longer exists, above <see cref="Added"/>. By default there is none.</summary>
    /// <remarks>
    /// From this level, no rule may read a removed member. A removed command, value or type is rejected, and <c>UpgradeState</c> must take
    /// it out of the state. Delete the declaration in a later release, which raises <see cref="RaftStateMachine.MinFeatureLevel"/>. Until
    /// then, a removed member stays in snapshots, so clear private data in <c>UpgradeState</c>.
    /// </remarks>
    public int Removed { get; init; } = Never;
}
