using System.IO;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace RxRaft.Samples.KeyValue;

/// <summary>Writes one line for each message. Warnings that ask for a change of the members get the commands for it.</summary>
internal sealed class LogFormatter() : ConsoleFormatter(nameof(LogFormatter))
{
    private static readonly string[] Levels = ["trce", "dbug", "info", "warn", "fail", "crit"];

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var message = RaftCommands.AddAdvice(logEntry.Formatter(logEntry.State, logEntry.Exception));
        var source  = $"{Levels[(int)logEntry.LogLevel]}: {logEntry.Category}[{logEntry.EventId.Id}]";
        textWriter.WriteLine(StartupFailure.ToSingleLine($"{DateTime.Now:HH:mm:ss.fff} {source} {message} {logEntry.Exception}"));
    }
}
