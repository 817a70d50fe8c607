using System.Linq;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Converts views to and from the messages of client.proto. A view with one result is sent as a plain query.</summary>
internal static class RemoteViews
{
    public static Query Encode<TState, T>(this PreparedView<TState, T> view) =>
        view.Calls is [var only] ? Encode(only) : new() { View = new() { Queries = { view.Calls.Select(Encode) } } };

    /// <remarks>The changes of a table can take several replies, which only a view has.</remarks>
    public static Query EncodeForObserver<TState, T>(this PreparedView<TState, T> view)
    {
        var calls = view.Calls.Select((call, position) => call with { TakesRows = view.GetTableType(position) is not null });
        var queries = calls.Select(Encode).ToList();
        return queries is [{ TakesRows: false } only] ? only : new() { View = new() { Queries = { queries } } };
    }

    public static T Decode<TState, T>(this PreparedView<TState, T> view, Value value) => view.Calls is [_]
        ? view.Build([view.ReadResult(0, value.Value_.Memory)])
        : view.Build([.. view.Calls.Select((_, position) => view.ReadResult(position, value.View.Results[position].Memory))]);

    public static Query Encode(this QueryCall call) =>
        new() { Name = call.Name, Argument = UnsafeByteOperations.UnsafeWrap(call.Argument), TakesRows = call.TakesRows };
}

/// <summary>The values of a view until the client is disposed. Each node begins with a linearizable read, so none goes back.</summary>
/// <remarks>It fails if a query is rejected, no node serves clients, the cluster was replaced, or a value is unreadable.</remarks>
internal sealed class RemoteObservable<TState, T>(
    PreparedView<TState, T> view, RequestSender sender, RemoteObservations observations, RequestObservables context, string name)
    : ViewObservable<TState, RemoteResult, T>(view, context, observations.Threads, name)
{
    private static readonly DeliveryRules<ViewUpdate<RemoteResult>> AtOnce = CreateRules(isFrequent: false);

    protected override DeliveryRules<ViewUpdate<RemoteResult>> Rules => AtOnce;

    protected override Either<RequestOutcome.Rejected, IObservation> Start(IObserver<ViewUpdate<RemoteResult>> updates) =>
        Right(observations.Start(new() { Observe = View.EncodeForObserver(), StateMachine = sender.StateMachine }, updates));

    protected override object GetFingerprint(RemoteResult value) => value;

    protected override void Check(ViewUpdate<RemoteResult> update)
    {
        if (update.ClusterIdentity is { } identity) sender.CheckIdentity(identity);
    }

    protected override object? ReadResult(int position, RemoteResult value)
    {
        try
        {
            return value switch
            {
                RemoteResult.Serialized(var bytes) => View.ReadResult(position, bytes.Memory),
                RemoteResult.Rows rows => View.CreateTable(position, rows.Tree, ref rows.Checked.Value),
            };
        }
        catch (Exception failure)
        {
            throw new RaftRequestException(new(RejectionCause.QueryFailed, sender.DescribeUnreadable("the result", failure)));
        }
    }
}
