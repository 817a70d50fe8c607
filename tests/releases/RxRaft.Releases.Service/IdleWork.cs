using RxRaft.Coordination;
using RxRaft.Hosting;
using RxRaft.Releases.Domain;

namespace RxRaft.Releases.Service;

/// <summary>A job and an outbox handler that do nothing. The check needs only the commands that RxRaft proposes for them.</summary>
internal sealed class IdleWork : IScheduledJob, IOutboxHandler<Receipt>
{
    public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task HandleAsync(OutboxItem<Receipt> item, WorkContext context, CancellationToken cancellationToken) => Task.CompletedTask;
}
