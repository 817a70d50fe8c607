using System.Collections.Generic;
using System.Reactive.Disposables;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Moves one subscription between the nodes, as <see cref="FeedRoute"/> decides. Use it on the client's loop.</summary>
/// <remarks>It only collects bytes. The subscriber parses them, so it delays no other reply.</remarks>
/// <param name="sender">The client.</param>
/// <param name="filter">Null for the whole feed.</param>
/// <param name="position">Where to begin; later that of the last message that has arrived.</param>
/// <param name="inbox">Gets the messages.</param>
/// <param name="refuseReset">Returns the error for a reset after a position; null if the subscriber accepts it.</param>
internal sealed class FeedReceiver(
    RequestSender sender, Query? filter, FeedPosition? position, FeedInbox inbox, Func<FeedPosition?, ResetCause, Exception?> refuseReset)
    : IDisposable
{
    private readonly List<ReadOnlyMemory<byte>> parts = [];
    private readonly SerialDisposable request = new(), routeChanges = new();
    private ReducerRunner<FeedRoute, FeedInput, FeedEffect>? route;
    private NodeConnection? source;
    private ulong requestId;

    private ConnectionPool Pool => sender.Pool;

    public void Start()
    {
        var start = new FeedRoute(Pool.State, sender.MaxFeedSilence, sender.Network.CreateRandomness());
        route = new(Pool.Loop, start, () => new FeedInput.Tick(source?.LastPartialFrameAt ?? MonotonicTime.Zero), Interpret);
        routeChanges.Disposable = Pool.States.Subscribe(state => Step(new FeedInput.RouteChanged(state)));
    }

    public void OnMessageRead() => Step(new FeedInput.MessageRead());

    public void Dispose()
    {
        route?.Dispose();
        routeChanges.Dispose();
        request.Dispose();
    }

    private void Step(FeedInput input) => route!.Step(input);

    private Action Interpret(FeedEffect effect) => effect switch
    {
        FeedEffect.Subscribe subscribe => () => Subscribe(subscribe),
        FeedEffect.Unsubscribe => () => Unsubscribe(),
        FeedEffect.Grant(var credit) => () => source!.GrantCredit(requestId, (uint)credit),
        FeedEffect.Fail(var rejection) => () => Fail(new RaftRequestException(rejection)),
    };

    private void Subscribe(FeedEffect.Subscribe next)
    {
        if (next.ResetCause.Case is int cause && refuseReset(position, (ResetCause)cause) is { } refusal)
        {
            Fail(refusal);
            return;
        }

        var subscription = new Subscription
        {
            After = position?.ToWire(),
            Filter = filter,
            AcceptsReset = next.ResetCause.IsSome,
            Credit = (uint)next.Credit,
        };
        source = Pool.GetConnection(next.Link);
        request.Disposable = source.Send(new() { Subscribe = subscription, StateMachine = sender.StateMachine }, OnReply, out requestId);
    }

    private void Unsubscribe()
    {
        request.Disposable = null;
        parts.Clear();
    }

    private void OnReply(Reply reply)
    {
        if (reply.Fragment is { } fragment) OnFragment(fragment);
        else if (reply.Rejected is { } refusal) Step(new FeedInput.Rejected(refusal.ToOutcome()));
        else if (reply.HasResetRequired) Step(new FeedInput.ResetRequired(reply.ResetRequired));
        else Step(new FeedInput.Ended());
    }

    private void OnFragment(Fragment fragment)
    {
        parts.Add(fragment.Data.Memory);
        if (fragment.Message is not { } message) Step(new FeedInput.FragmentArrived());
        else if (message.HasReset && refuseReset(position, (ResetCause)message.Reset) is { } refusal) Fail(refusal);
        else Deliver(message);
    }

    private void Deliver(FeedMessage message)
    {
        position = message.Position.ToFeedPosition();
        inbox.Add(new(message, [.. parts], Pool.Loop.Time));
        parts.Clear();
        Step(new FeedInput.MessageArrived());
    }

    private void Fail(Exception reason)
    {
        Dispose();
        inbox.Fail(reason);
    }
}
