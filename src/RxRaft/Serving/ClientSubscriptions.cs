using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>The observations and the feeds of one remote client, at a node. Use it on the loop of the connection.</summary>
/// <param name="loop">That loop.</param>
/// <param name="values">The lane of the observations.</param>
/// <param name="feeds">The lane of the feeds.</param>
/// <param name="states">Serializes the resets of the feeds.</param>
internal sealed class ClientSubscriptions(
    IEventLoop loop, MessageLane<QueuedReply> values, MessageLane<QueuedReply> feeds, StateEncoder states) : IDisposable
{
    private const int MaxCount = 4_096, MaxMebibytes = 16;

    private readonly Dictionary<ulong, Entry> entries = [];
    private long totalBytes;

    private SendBuffer FeedBuffer => field ??= new();

    /// <summary>Begins an observation or a feed.</summary>
    /// <param name="request">One of the two.</param>
    /// <param name="target">Gets a rejection, or else nothing, which returns the credits of the request.</param>
    /// <param name="ended">Cancelled when the connection ends.</param>
    public Task AddAsync(RequestScope scope, Request request, ReplyTarget target, CancellationToken ended)
    {
        var entry = new Entry(request.CalculateSize(), new());
        if (entries.Count >= MaxCount || totalBytes + entry.Bytes > MaxMebibytes << 20 || !entries.TryAdd(request.Id, entry))
        {
            target.Send(() => Rejections.CreateReply(
                request.Subscribe is null ? RejectionCause.InvalidRequest : RejectionCause.TooManySubscribers,
                $"a client may have {MaxCount} observations and subscriptions, each with its own id, "
                + $"and with {MaxMebibytes} MiB of arguments in total"));
            return Task.CompletedTask;
        }

        totalBytes += entry.Bytes;
        if (request.Subscribe is null) return ObserveAsync(scope, request, entry, target, ended);

        Subscribe(scope, request.Subscribe, entry, target);
        return Task.CompletedTask;
    }

    public void Grant(ulong id, uint messages) => (entries.GetValueOrDefault(id)?.Sender.Disposable as IFeedSender)?.Grant(messages);

    public void Remove(ulong id)
    {
        if (!entries.Remove(id, out var entry)) return;

        totalBytes -= entry.Bytes;
        entry.Sender.Dispose();
    }

    public void Dispose()
    {
        foreach (var id in entries.Keys.ToList()) Remove(id);
    }

    private async Task ObserveAsync(RequestScope scope, Request request, Entry entry, ReplyTarget target, CancellationToken ended)
    {
        var readLatest = await scope.Handler.ExecuteAsync(request, scope, ended).ContinueInline();
        target.Send(static () => null);
        var sender = new ValueSender(scope.Handler, request.Observe, new(values, target.Id, Cost: 0), loop);
        entry.Sender.Disposable = sender.Start(readLatest, onEnded: () => loop.Schedule(() => Remove(target.Id)));
    }

    private void Subscribe(RequestScope scope, Subscription request, Entry entry, ReplyTarget target)
    {
        var output = new FeedOutput(new ReplyTarget(feeds, target.Id, Cost: 0).Send, states, FeedBuffer, loop);
        var started = scope.Handler.Subscribe(request, scope.Client, output);
        if (started.Case is not IFeedSender sender)
        {
            Remove(target.Id);
            target.Reject((RequestOutcome.Rejected)started);
            return;
        }

        entry.Sender.Disposable = sender;
        target.Send(static () => null);
        Grant(target.Id, request.Credit);
    }

    private sealed record Entry(int Bytes, SingleAssignmentDisposable Sender);
}
