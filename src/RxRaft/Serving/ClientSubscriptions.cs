using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using RxRaft.Wire;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>The live queries and change feeds of one remote client, at a node. Use it on the loop of the connection.</summary>
/// <param name="loop">That loop.</param>
/// <param name="createLane">Adds a lane to the connection.</param>
/// <param name="states">Serializes the resets of the feeds.</param>
internal sealed class ClientSubscriptions(IEventLoop loop, Func<MessageLane<QueuedReply>> createLane, StateEncoder states) : IDisposable
{
    private const int MaxFeeds = 4_096, MaxMebibytes = 16;

    /// <summary>So many bytes of a request count as one more observer or subscriber. So their limits also bound the memory.</summary>
    private const int BytesPerObserver = 1 << 10, BytesPerSubscriber = 16 << 10;

    private readonly Dictionary<ulong, Entry> entries = [];
    private readonly Dictionary<IRequestHandler, MachineUsage> usages = [];
    private readonly MessageLane<QueuedReply> feeds = createLane();
    private readonly UnsentValues unsentValues = new();
    private int feedCount;

    private ByteWriter FeedBuffer => field ??= new();

    private Action<ulong> RemoveLater => field ??= id => loop.Schedule(() => Remove(id));

    /// <summary>Begins an observation or a feed.</summary>
    /// <param name="request">One of the two.</param>
    /// <param name="target">Gets a rejection, or else nothing, which returns the credits of the request.</param>
    public void Add(RequestScope scope, Request request, ReplyTarget target)
    {
        var usage = usages.GetValueOrDefault(scope.Handler) ?? (usages[scope.Handler] = new());
        var bytes = request.CalculateSize();
        var started = FindRefusal(request, usage.Bytes + bytes) is { } refusal ? refusal : Start(scope, request, usage, bytes);
        if (started.Case is not IDisposable sender)
        {
            target.Reject((Rejected)started);
            return;
        }

        entries.Add(request.Id, new(sender, usage, bytes));
        usage.Bytes += bytes;
        target.Send(static () => null);
        if (sender is not IFeedSender feed) return;

        feedCount++;
        feed.Grant(request.Subscribe.Credit);
    }

    public void Grant(ulong id, uint messages) => (entries.GetValueOrDefault(id).Sender as IFeedSender)?.Grant(messages);

    public void Sync(ulong id) => (entries.GetValueOrDefault(id).Sender as IObservation)?.Sync();

    public void Remove(ulong id)
    {
        if (!entries.Remove(id, out var entry)) return;

        entry.Usage.Bytes -= entry.Bytes;
        if (entry.Sender is IFeedSender) feedCount--;
        entry.Sender.Dispose();
    }

    public void Dispose()
    {
        foreach (var id in entries.Keys.ToList()) Remove(id);
    }

    private Rejected? FindRefusal(Request request, long totalBytes)
    {
        if (entries.ContainsKey(request.Id)) return new(RejectionCause.InvalidRequest, "each live query and change feed needs its own id");
        if (request.Subscribe is not null && feedCount >= MaxFeeds) return Refuse($"{MaxFeeds} subscriptions to change feeds");

        return totalBytes > MaxMebibytes << 20 ? Refuse($"{MaxMebibytes} MiB of arguments in its live queries and change feeds") : null;

        static Rejected Refuse(string limit) =>
            new(RejectionCause.TooManySubscribers, $"a client may have {limit}: dispose of unused ones, or use several clients");
    }

    private Either<Rejected, IDisposable> Start(RequestScope scope, Request request, MachineUsage usage, int bytes)
    {
        if (request.Observe is { } query)
        {
            var name = query.View is { } view ? view.Queries.FirstOrDefault()?.Name ?? "" : query.Name;
            var values = usage.Lanes.GetValueOrDefault(name) ?? createLane();
            var target = new ValueOutput(new(values, request.Id, Cost: 0), unsentValues, RemoveLater) { Share = Weigh(BytesPerObserver) };
            var observation = scope.Handler.Observe(query, scope.Client, target);
            if (observation.IsRight) usage.Lanes.TryAdd(name, values);
            return observation;
        }

        var output = new FeedOutput(new ReplyTarget(feeds, request.Id, Cost: 0).Send, states, FeedBuffer, loop)
        {
            Share = Weigh(BytesPerSubscriber),
        };
        return scope.Handler.Subscribe(request.Subscribe, scope.Client, output).Map(IDisposable (sender) => sender);

        Share Weigh(int unit) => scope.Access.Share with { Amount = 1 + bytes / unit };
    }

    private readonly record struct Entry(IDisposable Sender, MachineUsage Usage, int Bytes);

    /// <summary>Kept separately for each state machine, so that the observers of one do not delay those of another.</summary>
    private sealed class MachineUsage
    {
        /// <summary>By the names of the queries, so that many values of one do not delay those of another.</summary>
        public Dictionary<string, MessageLane<QueuedReply>> Lanes { get; } = [];

        public long Bytes { get; set; }
    }
}
