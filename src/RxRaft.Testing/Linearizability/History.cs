using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>
/// The recorded operations of the clients of a system, in the order of their events. Immutable: adding an event returns a new history.
/// </summary>
/// <typeparam name="TCommand">The commands that clients send.</typeparam>
/// <typeparam name="TResult">The results that clients receive.</typeparam>
/// <remarks>
/// Record an invocation before the request is sent, and a return after the result has arrived. Otherwise the history claims
/// an order that the system does not guarantee. To record an observable of events, use
/// <c>Scan(History&lt;TCommand, TResult&gt;.Empty, (history, clientEvent) => history.Add(clientEvent))</c>.
/// </remarks>
[Experimental("RXRAFT001")]
public sealed class History<TCommand, TResult>
{
    private readonly Set<int> waitingClients;

    private History(Seq<HistoryEvent<TCommand, TResult>> events, Set<int> waitingClients) =>
        (Events, this.waitingClients) = (events, waitingClients);

    /// <summary>The history without events.</summary>
    public static readonly History<TCommand, TResult> Empty = new([], Set<int>());

    /// <summary>The events in the order in which they happened.</summary>
    internal Seq<HistoryEvent<TCommand, TResult>> Events { get; }

    /// <summary>
    /// The operations in the order of their invocations, without rejected ones. The outcome of an operation is unknown
    /// while its client still waits.
    /// </summary>
    public IReadOnlyList<Operation<TCommand, TResult>> Operations
    {
        get
        {
            var operations   = new List<Operation<TCommand, TResult>?>();     // null: rejected
            var lastOfClient = new Dictionary<int, int>();
            foreach (var (index, currentEvent) in Events.AsEnumerable().Index())
                ApplyEvent(operations, lastOfClient, index, currentEvent);
            return operations.OfType<Operation<TCommand, TResult>>().Index()
                .Select(entry => entry.Item with { Number = entry.Index }).ToValueList();
        }
    }

    /// <summary>Adds the start of an operation.</summary>
    /// <exception cref="ArgumentException">The client is still waiting for another operation.</exception>
    public History<TCommand, TResult> AddInvocation(int client, TCommand command, TimeSpan at) =>
        Add(new HistoryEvent<TCommand, TResult>.Invoked(client, command, at));

    /// <summary>Adds the result of the client's operation.</summary>
    /// <exception cref="ArgumentException">The client is not waiting for an operation.</exception>
    public History<TCommand, TResult> AddReturn(int client, TResult result, TimeSpan at) =>
        Add(new HistoryEvent<TCommand, TResult>.Returned(client, result, at));

    /// <summary>Records that the client stopped waiting: its operation may take effect at any time, or never.</summary>
    /// <exception cref="ArgumentException">The client is not waiting for an operation.</exception>
    public History<TCommand, TResult> AddUnknownOutcome(int client, TimeSpan at) =>
        Add(new HistoryEvent<TCommand, TResult>.OutcomeUnknown(client, at));

    /// <summary>Records that the client's operation was rejected: it has no effect, now or later.</summary>
    /// <exception cref="ArgumentException">The client is not waiting for an operation.</exception>
    public History<TCommand, TResult> AddRejection(int client, TimeSpan at) =>
        Add(new HistoryEvent<TCommand, TResult>.Rejected(client, at));

    /// <summary>Adds an event.</summary>
    /// <exception cref="ArgumentException">
    /// The event is an invocation, but the client is still waiting; or it is another event, but the client is not waiting.
    /// </exception>
    internal History<TCommand, TResult> Add(HistoryEvent<TCommand, TResult> currentEvent)
    {
        var isInvocation = currentEvent is HistoryEvent<TCommand, TResult>.Invoked;
        if (isInvocation == waitingClients.Contains(currentEvent.Client))
            throw new ArgumentException(
                $"client {currentEvent.Client} is {(isInvocation ? "still" : "not")} waiting for an operation: {currentEvent}",
                nameof(currentEvent));

        return new(
            Events.Add(currentEvent),
            isInvocation ? waitingClients.Add(currentEvent.Client) : waitingClients.Remove(currentEvent.Client));
    }

    private static void ApplyEvent(
        List<Operation<TCommand, TResult>?> operations, Dictionary<int, int> lastOfClient, int eventIndex,
        HistoryEvent<TCommand, TResult> currentEvent)
    {
        if (currentEvent is HistoryEvent<TCommand, TResult>.Invoked(var client, var command, var invokedAt))
        {
            lastOfClient[client] = operations.Count;
            operations.Add(new(operations.Count, client, command, invokedAt, new OperationOutcome<TResult>.Unknown())
            {
                InvocationIndex = eventIndex,
            });
            return;
        }

        var number = lastOfClient[currentEvent.Client];
        operations[number] = currentEvent switch
        {
            HistoryEvent<TCommand, TResult>.Returned(_, var result, var returnedAt) => operations[number]! with
            {
                Outcome = new OperationOutcome<TResult>.Returned(result, returnedAt),
                ReturnIndex = eventIndex,
            },
            HistoryEvent<TCommand, TResult>.OutcomeUnknown => operations[number],
            HistoryEvent<TCommand, TResult>.Rejected => null,
            HistoryEvent<TCommand, TResult>.Invoked => throw Unreachable.Case(currentEvent),
        };
    }
}
