using Microsoft.Extensions.Logging;
using RxRaft.Hosting;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Publishes the log of a process as events of its cluster, and finds the exceptions of its services there.</summary>
/// <remarks>The host and RxRaft catch these exceptions, so the log is the one place that all of them reach.</remarks>
internal sealed class SimulatedLog(SimulatedCluster cluster, VirtualProcess process, bool failOnExceptions) : ILoggerProvider
{
    public const string HostCategory = "Microsoft.Extensions.Hosting";

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    /// <summary>Logs an exception that ends the host.</summary>
    public void ReportHostFailure(Exception failure) => Write(LogLevel.Critical, HostCategory, "The host has failed", failure);

    public void Dispose() { }

    private void Write(LogLevel level, string category, string message, Exception? exception, EventId eventId = default)
    {
        if (process.HasEnded || !process.Executor.Admit(process)) return;

        var isOfHost = category == LogMessages.HostingCategory || category.StartsWith(HostCategory, StringComparison.Ordinal);
        var isFailure = level >= LogLevel.Error || eventId.Name == nameof(LogMessages.ObserverFailed);

        // A host that is stopped while it waits for its settings logs that as an error.
        var isCancelledStart = eventId.Name == "HostedServiceStartupFaulted" && exception is OperationCanceledException;
        if (isOfHost && isFailure && !isCancelledStart && exception is not null) Fail($"{message}. {exception.Message}", exception);
        if (isOfHost && eventId.Name == nameof(LogMessages.FeedFilterWrong)) Fail(message, exception: null);
        cluster.PublishEvent(new SimulationEvent.Logged(cluster.Now, process.Name, $"{level}", category, message, exception));
    }

    private void Fail(string message, Exception? exception)
    {
        if (failOnExceptions) process.Executor.Fail(VirtualProcess.ServiceHealth, $"{process.Name}: {message}", exception);
    }

    private sealed class Logger(SimulatedLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            // The cluster publishes the reasons of a node with its steps.
            var fields = state as IEnumerable<KeyValuePair<string, object?>> ?? [];
            var reason = fields.Select(field => field.Value).OfType<Reason>().FirstOrDefault();
            if (reason is null) log.Write(logLevel, category, formatter(state, exception), exception, eventId);
        }
    }
}
