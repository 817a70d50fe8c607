using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>
/// Ignores exceptions of the wrapped logger. .NET loggers throw if one of their providers does, and that must not halt a node or
/// end a leader service.
/// </summary>
internal sealed class ExceptionSafeLogger(ILogger logger) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => logger.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return logger.IsEnabled(logLevel);
        }
        catch (Exception)
        {
            return false;
        }
    }

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        try
        {
            logger.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception)
        {
            // There is no other place to report the failure of a logger.
        }
    }
}
