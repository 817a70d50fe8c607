using Microsoft.EntityFrameworkCore;
using RxRaft.Coordination;

namespace Workers;

/// <summary>A job that deletes old invoices. It needs no fence, because a late or repeated run does no harm.</summary>
internal sealed class Cleanup(BillingDb db) : IScheduledJob
{
    public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken)
    {
        var limit = context.Occurrence.UtcDateTime.AddMinutes(-10);
        return db.Invoices.Where(invoice => invoice.CreatedAt < limit).ExecuteDeleteAsync(cancellationToken);
    }
}
