using System.Collections.Generic;
using System.ComponentModel;
using System.Data.Common;
using System.Linq;
using System.Net.Http;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace RxRaft;

/// <summary>Describes an exception of code that has had a command, a state or an outbox item, for logs, alarms and traces.</summary>
/// <remarks>
/// Messages quote values, as in "The given key 'ada' was not present". So a message is shown only if it is known to have none: it is a
/// string literal of the program, or RxRaft or the runtime has written it about code or files.
/// </remarks>
internal static class FailureText
{
    /// <summary>How the message of System.Text.Json for a <c>NaN</c> begins.</summary>
    private const string NumberIsNotFinite = ".NET number values such as";

    /// <summary>The messages of System.Text.Json that name only types and members, apart from the path at their end.</summary>
    private static readonly string[] ContractMismatches = ["JSON deserialization for type '", "The JSON value could not be converted to "];

    /// <summary>Returns one line with the types of the exception and its causes, and those messages that have no data.</summary>
    public static string Describe(Exception failure)
    {
        if (HasNoData(failure)) return $"{failure.GetType().Name}: {CommandText.ToOneLine(GetOwnMessage(failure))}";

        var chain = ListWithCauses(failure).ToList();
        var hidden = chain.TakeWhile(link => !HasNoData(link)).Select(DescribeType).ToList();
        var text = string.Join(", caused by ", hidden.Concat(chain.Skip(hidden.Count).Take(1).Select(Describe)));
        return hidden.Count < chain.Count ? text : $"{text}, whose message may quote data";
    }

    /// <summary>Like <see cref="Describe"/>, but a message without data needs no type before it.</summary>
    public static string GetMessage(Exception failure) => HasNoData(failure) ? GetOwnMessage(failure) : Describe(failure);

    /// <summary>Returns what a logger or a trace may get in place of the exception. It has the same stack trace.</summary>
    public static Exception Redact(Exception failure) => ListWithCauses(failure).All(HasNoData) ? failure : new RedactedException(failure);

    private static IEnumerable<Exception> ListWithCauses(Exception failure)
    {
        for (var link = failure; link is not null; link = link.InnerException) yield return link;
    }

    public static bool HasNoData(Exception failure) => failure switch
    {
        RaftRequestException request =>
            request.Cause is not (RejectionCause.QueryFailed or RejectionCause.InvalidRequest or RejectionCause.InvalidValue),
        StorageCorruptionException or StateMachineDefectException or SerializationLossException or TypeNotKeptException => true,
        TypeLoadException or TypeInitializationException or MissingMemberException or BadImageFormatException => true,
        ArgumentException when failure.Message.StartsWith(NumberIsNotFinite, StringComparison.Ordinal) => true,
        _ => LocalFailures.IsMissingAssembly(failure) || LoggableMessages.IsMarked(failure) || IsLiteral(failure.Message),
    };

    /// <remarks>The runtime interns literals, and no text that is put together later. A native program has no such table.</remarks>
    private static bool IsLiteral(string? message) => message is not null && ReferenceEquals(string.IsInterned(message), message);

    /// <summary>Some of RxRaft's messages repeat that of their cause.</summary>
    private static string GetOwnMessage(Exception failure) =>
        failure.InnerException is { Message: { Length: > 0 } quoted } cause && !ListWithCauses(cause).All(HasNoData)
            ? failure.Message.Replace(quoted, Describe(cause), StringComparison.Ordinal)
            : failure.Message;

    /// <summary>Adds the codes that say why a call to another system has failed, or the type that does not fit its JSON.</summary>
    private static string DescribeType(Exception failure) => failure.GetType().Name + failure switch
    {
        CommandFailedException { InnerException: null } command => $" ({CommandText.ToOneLine(command.ExceptionType)})",
        Win32Exception system => $" ({Marshal.GetPInvokeErrorMessage(system.NativeErrorCode)})",
        JsonException { Message: var text } when ContractMismatches.Any(start => text.StartsWith(start, StringComparison.Ordinal)) =>
            $" ({CommandText.ToOneLine(text.Split(" Path: ")[0])})",
        _ => OperatingSystem.IsBrowser() ? "" : DescribeCodeOfServer(failure),      // a simulation in a browser needs neither assembly
    };

    private static string DescribeCodeOfServer(Exception failure) => failure switch
    {
        HttpRequestException { StatusCode: { } status } => TextFormat.Invariant($" (status {(int)status})"),
        DbException { SqlState: { } state } => $" (SQLSTATE {CommandText.ToOneLine(state)})",
        _ => "",
    };

    /// <summary>It has no inner exception, because log providers read all of those.</summary>
    private sealed class RedactedException(Exception original) : Exception(Describe(original))
    {
        public override string StackTrace { get; } =
            string.Join(Environment.NewLine, ListWithCauses(original).Reverse().Select(link => link.StackTrace).OfType<string>());

        public override string ToString() => Message + Environment.NewLine + StackTrace;
    }
}
