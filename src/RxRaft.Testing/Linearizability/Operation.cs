using System.Globalization;

namespace RxRaft.Testing;

/// <summary>One operation in a <see cref="History{TCommand, TResult}"/>.</summary>
/// <param name="Number">The number of the operation in the history, from 0, in the order of the invocations.</param>
/// <param name="Client">The number of the client that invoked it.</param>
/// <param name="Command">The command.</param>
/// <param name="InvokedAt">The time of the invocation. The operation took effect after it.</param>
/// <param name="Outcome">The result, if the client received one.</param>
[Experimental("RXRAFT001")]
public sealed record Operation<TCommand, TResult>(
    int Number, int Client, TCommand Command, TimeSpan InvokedAt, OperationOutcome<TResult> Outcome)
{
    /// <summary>The index of the invocation among the events of the history.</summary>
    internal int InvocationIndex { get; init; }

    /// <summary>The index of the return among the events of the history; the highest integer if there was no return.</summary>
    internal int ReturnIndex { get; init; } = int.MaxValue;

    /// <summary>Returns a text such as <c>client 2: get x -> Some(1), 3.0-4.5 ms</c>.</summary>
    public override string ToString() => Outcome switch
    {
        OperationOutcome<TResult>.Returned(var result, var at) =>
            $"client {Client}: {Command} -> {result}, {FormatMilliseconds(InvokedAt)}-{FormatMilliseconds(at)} ms",
        OperationOutcome<TResult>.Unknown => $"client {Client}: {Command} -> unknown, from {FormatMilliseconds(InvokedAt)} ms on",
    };

    private static string FormatMilliseconds(TimeSpan span) =>
        span.TotalMilliseconds.ToString("0.0##", CultureInfo.InvariantCulture);
}
