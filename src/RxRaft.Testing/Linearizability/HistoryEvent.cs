namespace RxRaft.Testing;

/// <summary>An event in the <see cref="History{TCommand, TResult}"/> of a client.</summary>
/// <typeparam name="TCommand">The commands that clients send.</typeparam>
/// <typeparam name="TResult">The results that clients receive.</typeparam>
internal closed record HistoryEvent<TCommand, TResult>
{
    private HistoryEvent(int client, TimeSpan at) => (Client, At) = (client, at);

    /// <summary>The number of the client. Each client waits for one operation at a time.</summary>
    public int Client { get; init; }

    /// <summary>The time of the event, for display only. The order of events is that in the history.</summary>
    public TimeSpan At { get; init; }

    /// <summary>The client invoked an operation. It may take effect from now on.</summary>
    public sealed record Invoked(int Client, TCommand Command, TimeSpan At)
        : HistoryEvent<TCommand, TResult>(Client, At);

    /// <summary>The client received the result: the operation has taken effect by now.</summary>
    public sealed record Returned(int Client, TResult Result, TimeSpan At)
        : HistoryEvent<TCommand, TResult>(Client, At);

    /// <summary>
    /// The client stopped waiting. The operation may have taken effect, may take effect at any later time, or never.
    /// </summary>
    public sealed record OutcomeUnknown(int Client, TimeSpan At) : HistoryEvent<TCommand, TResult>(Client, At);

    /// <summary>The operation was rejected: it has not taken effect, and never will.</summary>
    public sealed record Rejected(int Client, TimeSpan At) : HistoryEvent<TCommand, TResult>(Client, At);
}
