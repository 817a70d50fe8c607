using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>One piece of work in an <see cref="Outbox{T}"/>. Immutable.</summary>
/// <typeparam name="T">Describes the work, for example a mail.</typeparam>
public sealed record OutboxItem<T>
{
    /// <summary>
    /// A unique key, such as <c>mail-1798200000000-17-0</c>. It consists of the outbox's name, the term and index of the command that added
    /// the item, and a number within that command. It is the same in every attempt and at every node, and no other item gets it, not even
    /// after a restore. Pass it to the receiver, which must ignore a key that it has seen.
    /// </summary>
    public required string Key { get; init; }

    /// <summary>What was passed to <see cref="Outbox{T}.Add"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]         // or options that omit defaults would write what they cannot read
    public required T Value { get; init; }

    /// <summary>The items of one group are handled one at a time, in the order in which they were added. Null for no order.</summary>
    public string? Group { get; init; }

    /// <summary>The <see cref="ApplyContext.WallClock"/> of the command that added the item.</summary>
    public DateTimeOffset AddedAt { get; init; }

    /// <summary>Names the system that gets the item: see <see cref="Outbox{T}.Add"/>. Null if none was named.</summary>
    public string? Receiver { get; init; }

    /// <summary>Returns the key with the item's time. An RxRaft receiver never applies it twice, however late it is repeated.</summary>
    public RequestKey ToRequestKey() => new(Key) { StartedAt = AddedAt };
}
