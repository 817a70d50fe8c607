using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Creates the runner of one call of <c>AddOutbox</c>.</summary>
internal delegate IOutboxRunner OutboxFactory(RaftNode node, OutboxReports reports, HostedOutboxes host);

/// <summary>The outboxes of a host's node, with their scopes and their log.</summary>
internal sealed class HostedOutboxes(
    IEnumerable<OutboxFactory> factories, IServiceScopeFactory scopes, ILoggerFactory loggerFactory, IProcessEnvironment process)
{
    private readonly ILogger logger = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory);
    private readonly ReportLimit logLimit = new(maxReportsPerPeriod: 10, TimeSpan.FromSeconds(10));
    private volatile IOutboxRunner[] runners = [];
    private TimeProvider time = TimeProvider.System;

    /// <exception cref="InvalidOperationException">Two outboxes have the same name.</exception>
    public void Start(RaftNode node, RaftOptions options, TimeProvider nodeTime)
    {
        var reports = new OutboxReports(node.Runtime.Report, options.LeadershipTransferTimeout);
        time = nodeTime;
        runners = [.. factories.Select(create => create(node, reports, this))];
        if (Measure().GroupBy(outbox => outbox.Name).FirstOrDefault(named => named.Count() > 1) is { Key: var name })
            throw new InvalidOperationException(
                $"Two outboxes are named '{name}', so their keys would collide: give each its own name, and call AddOutbox once for each");
    }

    public Task RunAsync(Term term, CancellationToken leaseLost) =>
        Task.WhenAll(runners.Select(runner => runner.RunAsync(term, leaseLost)));

    /// <inheritdoc cref="IOutboxRunner.DrainAsync"/>
    public Task DrainAsync() => Task.WhenAll(runners.Select(runner => runner.DrainAsync()));

    public IEnumerable<OutboxMeasurement> Measure() => runners.Select(runner => runner.Measure()).OfType<OutboxMeasurement>();

    /// <summary>Returns the function that gives each item to a handler in a scope of its own.</summary>
    public Func<OutboxItem<TItem>, WorkContext, CancellationToken, Task> BindHandler<TItem, THandler>()
        where THandler : IOutboxHandler<TItem>
    {
        var work = new WorkId($"outbox:{typeof(THandler).Name}") { LeaseLifetime = TimeSpan.Zero };
        return (item, context, cancellationToken) => process.Work.RunAsync(
            work, () => scopes.RunAsync<THandler>(handler => handler.HandleAsync(item, context, cancellationToken), context));
    }

    /// <remarks>When a receiver is down, a whole backlog fails at once.</remarks>
    public void LogFailure(string key, int attempt, Exception failure)
    {
        long? omitted;
        lock (logLimit) omitted = logLimit.Count(time.GetUtcNow());
        if (omitted is { } count) logger.OutboxAttemptFailed(FailureText.Redact(failure), attempt, key, count);
    }
}

/// <summary>Runs all outboxes while the node is the leader.</summary>
internal sealed class OutboxService(HostedOutboxes outboxes)
{
    public Task ExecuteAsync(long fencingToken, CancellationToken leadershipLost) =>
        outboxes.RunAsync(Term.FromFencingToken(fencingToken), leadershipLost);
}
