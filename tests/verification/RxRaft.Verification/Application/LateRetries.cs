using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Customers who repeat an order at any process, long after the lifetime of its key. Some send another order instead.</summary>
/// <remarks>Where room is scarce, the keys know their time, and a retry may be refused. Elsewhere it must get its result.</remarks>
internal sealed class LateRetries
{
    private const int ScarceKeys = 30;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(8);

    private readonly Shop shop;
    private readonly Func<BookCommand.Place?> createOrder;
    private readonly Queue<Placed> placed = [];
    private readonly bool isScarce;

    /// <param name="createOrder">Returns null while the customers are at home.</param>
    public LateRetries(Shop shop, Func<BookCommand.Place?> createOrder, Func<SwarmProcess, bool> at)
    {
        (this.shop, this.createOrder) = (shop, createOrder);
        isScarce = shop.Swarm.Seed % 4 == 0;
        shop.Register((process, raft) =>
        {
            if (process.IsNode) raft.Services.PostConfigure<RaftOptions>(ShortenKeys);
        });
        shop.AddJob(at, job => job.RepeatAsync(1, end => PlaceAndRepeatAsync(job, end)));

        // The time of a key counts on the cluster's wall clock, and this fault may reach a majority.
        if (isScarce) shop.Remove(Faults.WrongClock);
    }

    private void ShortenKeys(RaftOptions options) => options.Protocol = options.Protocol with
    {
        IdempotencyKeyLifetime = Lifetime,
        Limits = isScarce ? options.Protocol.Limits with { MaxIdempotencyKeys = ScarceKeys } : options.Protocol.Limits,
    };

    private async Task PlaceAndRepeatAsync(Job job, CancellationToken end)
    {
        if (createOrder() is not { } order) return;

        var client = job.Get<IRaftClient<Book>>();
        var key = new RequestKey($"{order.Order}") { StartedAt = isScarce ? job.Get<TimeProvider>().GetUtcNow() : null };
        var dataLosses = shop.DataLossCount;
        placed.Enqueue(new(order, key, await client.ProposeAsync(order, key, end), shop.Swarm.Now, dataLosses));

        // Of the retries, some come just after the lifetime, and some after several.
        var next = placed.Peek();
        if (shop.Swarm.Now - next.At < Lifetime * (1.1 + next.Order.Order % 3)) return;

        placed.Dequeue();
        if (next.DataLosses == shop.DataLossCount) await RepeatAsync(client, next, end);
    }

    private async Task RepeatAsync(IRaftClient<Book> client, Placed first, CancellationToken end)
    {
        var isSame = first.Order.Order % 4 != 0;
        var command = isSame ? first.Order : first.Order with { HasReminder = !first.Order.HasReminder };
        try
        {
            var count = await client.ProposeAsync(command, first.Key, end);
            if (isSame) Check("a late retry gets the first result", count == first.Count);
            else Check("a key with another command is refused", false);
        }
        catch (RaftRequestException failure) when (failure.Cause == RejectionCause.IdempotencyKeyReused)
        {
            Check("the same command is not taken for another one", !isSame);
        }
        catch (RaftRequestException failure) when (failure.Cause == RejectionCause.IdempotencyKeyExpired)
        {
            Check("a key stays while there is room", isScarce);
        }

        void Check(string rule, bool holds) =>
            shop.Swarm.Assert(rule, holds || first.DataLosses != shop.DataLossCount, $"order {first.Order.Order}, placed at {first.At}");
    }

    private sealed record Placed(BookCommand.Place Order, RequestKey Key, long Count, TimeSpan At, int DataLosses);
}
