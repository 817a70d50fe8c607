namespace RxRaft.Hosting;

/// <summary>The outbox in the latest state of a node.</summary>
/// <param name="WallClock">The wall-clock time at which it was read.</param>
/// <param name="Outbox">None if the state has none.</param>
/// <param name="Problem">Describes the exception of the function that selects the outbox, if there was one.</param>
internal sealed record OutboxView<T>(DateTimeOffset WallClock, Option<Outbox<T>> Outbox, Option<string> Problem = default);

/// <summary>What an <see cref="OutboxSchedule{T}"/> learns in one step.</summary>
/// <param name="View">Read after the event, so it shows whether an attempt has removed its item.</param>
internal sealed record OutboxInput<T>(OutboxEvent Event, OutboxView<T> View);

/// <summary>The cause of a step of an <see cref="OutboxSchedule{T}"/>.</summary>
internal closed record OutboxEvent
{
    /// <summary>The deadline has come, or the state may have another outbox.</summary>
    public sealed record Tick : OutboxEvent;

    public sealed record LeaseBegan : OutboxEvent;

    public sealed record LeaseEnded : OutboxEvent;

    /// <summary>No attempt starts while the leader hands over.</summary>
    public sealed record HandOverChanged(bool IsHandingOver) : OutboxEvent;

    /// <summary>The node will stop. No attempt starts any more, in any lease.</summary>
    public sealed record Closed : OutboxEvent;

    /// <summary>The end of an <see cref="OutboxAttempt{T}"/>. It has succeeded if the outbox no longer has its item.</summary>
    /// <param name="Key">That of the item.</param>
    /// <param name="IsHandled">Whether the handler has succeeded, in this attempt or before.</param>
    /// <param name="Failure">Describes the exception, if there was one.</param>
    public sealed record AttemptEnded(string Key, bool IsHandled, Option<string> Failure) : OutboxEvent;
}

/// <summary>What an <see cref="OutboxSchedule{T}"/> has decided.</summary>
internal closed record OutboxEffect<T>
{
    /// <summary>Its end must become an <see cref="OutboxEvent.AttemptEnded"/>.</summary>
    public sealed record Start(OutboxAttempt<T> Attempt) : OutboxEffect<T>;

    /// <summary>Tells the node whether a planned handover must wait: attempts run under a lease, or one may start.</summary>
    public sealed record SetWorking(bool IsWorking) : OutboxEffect<T>;

    /// <summary>Raises or changes <see cref="AlarmKind.OutboxStuck"/>; none ends it.</summary>
    public sealed record SetAlarm(Option<string> Message) : OutboxEffect<T>;
}

/// <summary>A call of the handler, followed by the command that removes the item.</summary>
/// <param name="Item">The item.</param>
/// <param name="Number">Counts the item's attempts in this lease, from 1.</param>
/// <param name="IsHandled">Whether the handler has succeeded before, so that only the command is repeated.</param>
internal sealed record OutboxAttempt<T>(OutboxItem<T> Item, int Number, bool IsHandled);
