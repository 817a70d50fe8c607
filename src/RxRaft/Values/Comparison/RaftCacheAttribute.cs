namespace RxRaft;

/// <summary>Marks a member of a state, command, result or query as a cache: RxRaft neither stores, sends nor compares it.</summary>
/// <remarks>
/// It has its default value after a restart and at other nodes, so your code must compute it again from the other members.
/// On a parameter of a record, write <c>[property: RaftCache]</c>.
/// </remarks>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field)]
public sealed class RaftCacheAttribute : Attribute;
