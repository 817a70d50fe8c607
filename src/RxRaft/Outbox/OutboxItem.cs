namespace RxRaft;

/// <summary>One piece of work in an <see cref="Outbox{T}"/>. Immutable.</summary>
/// <typeparam name="T">Describes the work, for example a mail.</typeparam>
/// <param name="Key">
/// Such as <c>mail-1798200000000-17-0</c>: the outbox's name, the term and index of the command that added the item, and a number within
/// that command. It is the same in every attempt and at every node, and no other item gets it, not even after a restore. Pass it to the
/// receiver, which must ignore a key that it has seen.
/// </param>
/// <param name="Value">What was passed to <see cref="Outbox{T}.Add"/>.</param>
/// <param name="Group">The items of one group are done one at a time, in the order in which they were added. Null for no order.</param>
/// <param name="AddedAt">The <see cref="ApplyContext.WallClock"/> of the command that added the item.</param>
/// <param name="Receiver">Names the system that gets the item: see <see cref="Outbox{T}.Add"/>. Null if none was named.</param>
public sealed record OutboxItem<T>(string Key, T Value, string? Group, DateTimeOffset AddedAt, string? Receiver = null);
