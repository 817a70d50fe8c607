namespace RxRaft;

/// <summary>What an <see cref="OutboxSchedule{T}"/> learns in one step.</summary>
/// <param name="Now">The node's clock.</param>
/// <param name="WallClock">The date at that time.</param>
/// <param name="Outbox">That of the latest state. None if the state has none, or the node has no lease.</param>
/// <param name="MayStart">False during a drain.</param>
/// <param name="Ended">An attempt that has just ended. It has succeeded if the outbox no longer has its item.</param>
internal sealed record OutboxInput<T>(
    MonotonicTime Now, DateTimeOffset WallClock, Option<Outbox<T>> Outbox, bool MayStart, Option<OutboxAttemptEnd> Ended);

/// <summary>A call of the handler, followed by the command that removes the item.</summary>
/// <param name="Item">The item.</param>
/// <param name="Number">Counts the item's attempts in this lease, from 1.</param>
/// <param name="IsHandled">Whether the handler has succeeded before, so that only the command is repeated.</param>
internal sealed record OutboxAttempt<T>(OutboxItem<T> Item, int Number, bool IsHandled);

/// <summary>The end of an <see cref="OutboxAttempt{T}"/>.</summary>
/// <param name="Key">That of the item.</param>
/// <param name="IsHandled">Whether the handler has succeeded, in this attempt or before.</param>
/// <param name="Failure">Describes the exception, if there was one.</param>
internal sealed record OutboxAttemptEnd(string Key, bool IsHandled, Option<string> Failure);
