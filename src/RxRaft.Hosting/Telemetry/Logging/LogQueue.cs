using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Passes the messages of a node to their loggers outside the node, in their order. Thread-safe.</summary>
/// <remarks>A provider may block, as the console's does when its output is not read. Within a step, that would freeze the node.</remarks>
/// <param name="run">Runs an action on a thread that may block.</param>
/// <param name="warnings">Is told how many messages did not fit into the queue.</param>
internal sealed class LogQueue(Action<Action> run, ILogger warnings)
{
    public const int Capacity = 10_000;

    private readonly Lock gate = new();
    private readonly Queue<Action> messages = [];
    private TaskCompletionSource? draining;
    private long droppedCount;

    /// <summary>Completes when no message waits any more.</summary>
    public Task Drained
    {
        get
        {
            lock (gate) return draining?.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>Returns a logger that writes through this queue. The given one must not throw.</summary>
    public ILogger Wrap(ILogger logger) => new QueuedLogger(this, logger);

    private void Add(Action write)
    {
        lock (gate)
        {
            if (messages.Count < Capacity) messages.Enqueue(write);
            else droppedCount++;
            if (draining is not null) return;

            draining = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        run(() =>
        {
            while (TakeNext() is { } next) next();
        });
    }

    private Action? TakeNext()
    {
        lock (gate)
        {
            // Also before the queue is empty, which it may never be with a slow provider.
            if (droppedCount >= Capacity || (droppedCount > 0 && messages.Count == 0))
            {
                var count = droppedCount;
                droppedCount = 0;
                return () => warnings.MessagesDropped(count);
            }

            if (messages.TryDequeue(out var next)) return next;

            draining!.SetResult();
            draining = null;
            return null;
        }
    }

    private sealed class QueuedLogger(LogQueue queue, ILogger logger) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            queue.Add(() => logger.Log(logLevel, eventId, state, exception, formatter));
    }
}
