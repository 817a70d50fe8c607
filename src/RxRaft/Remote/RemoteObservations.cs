using System.Linq;
using System.Reactive.Linq;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Observes the latest value of a query, at whichever node is the best.</summary>
internal static class RemoteObservations
{
    /// <summary>Returns the values until the client is disposed. Each node begins with a linearizable read, so none goes back.</summary>
    /// <remarks>It fails if the query is rejected, no node serves clients, the cluster was replaced, or a value is unreadable.</remarks>
    public static IObservable<T> Observe<T>(this RequestSender sender, Request request, Func<Reply, T> decode) => sender.Pool.States
        .Do(sender.CheckReplacement)
        .Select(state => state.Refusal.Case is RequestOutcome.Rejected refusal ? throw new RaftRequestException(refusal) : sender.Route)
        .DistinctUntilChanged()
        .Select(route => route.Connection is { } node ? sender.ObserveAt(node, request) : Observable.Never<Reply>())
        .Switch()
        .StartOn(sender.Pool.Loop)
        .TakeUntil(sender.Closed)
        .DeliverLatestOn(sender.Network.Workers)
        .Select(reply => (Value: sender.ToOutcome(request, reply, decode).GetResult(), Bytes: reply.Value.Value_))
        .DistinctUntilChanged(next => next.Bytes)
        .Select(next => next.Value);

    /// <summary>Repeats the request after a backoff whenever the node cannot serve it.</summary>
    private static IObservable<Reply> ObserveAt(this RequestSender sender, NodeConnection node, Request request) =>
        Observable.Create<Reply>(observer => node.Send(request, observer.OnNext))
            .TakeWhile(reply => !reply.HasRetry && !reply.HasUnknown)
            .RepeatWhen(ends => ends.SelectMany((_, earlier) =>
                Observable.Timer(sender.GetBackoff(Deadline.Never, earlier + 1), sender.Pool.Loop)));
}
