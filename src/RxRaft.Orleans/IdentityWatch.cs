using System.Globalization;
using System.Reactive.Linq;
using Orleans.Runtime;
using RxRaft.Hosting;

namespace RxRaft.Orleans;

/// <summary>Gets the identity of the cluster without a request of Orleans, which may send nothing for half a minute.</summary>
internal static class IdentityWatch
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>An observation gets an answer, with the identity, after each reconnection.</summary>
    /// <param name="check">See <see cref="RaftClient.CheckClusterIdentity"/>.</param>
    public static IDisposable Start(RaftClient client, Action<ClusterIdentity> check)
    {
        client.CheckClusterIdentity<OrleansState>(check);
        return KeepSubscribed(client.GetClient<OrleansState>().Observe(OrleansQueries.Ping));
    }

    /// <summary>A node never follows a new cluster: it only has no leader. So a remote client asks its peers while that lasts.</summary>
    /// <param name="check">Gets the node's own identity, and then that of a peer with a quorum.</param>
    public static IDisposable Start(IRaftNode node, RaftOptions options, Action<ClusterIdentity> check) => KeepSubscribed(
        node.Role.Take(1).SelectMany(_ => Observable.Interval(Period)
            .Select(_ => node.Status is { Leader: null, ClusterIdentity.Value: not 0 } && options.Peers.Count > 1)
            .DistinctUntilChanged()
            .Select(asks => asks ? Observable.FromAsync(token => AskPeersAsync(node, options, check, token)) : Observable.Empty<bool>())
            .Select(question => question.RepeatWhen(ends => ends.Delay(Period)))
            .Switch()));

    private static async Task<bool> AskPeersAsync(
        IRaftNode node, RaftOptions options, Action<ClusterIdentity> check, CancellationToken token)
    {
        check(node.Status.ClusterIdentity);
        var others = options.Peers.Where(peer => ulong.Parse(peer.Key, CultureInfo.InvariantCulture) != node.Id.Value);
        var remote = new RaftClientOptions
        {
            Cluster = options.Cluster,
            Addresses = [.. others.Select(peer => peer.Value)],
            AllowPlaintext = options.AllowPlaintext,
            RequestTimeout = Timeout.InfiniteTimeSpan,
            Tls = options.Tls,
        };
        var client = RaftClient.Connect(remote, OrleansStateMachine.Instance);
        await using (client.ConfigureAwait(false))
        {
            client.CheckClusterIdentity<OrleansState>(check);
            return await client.GetClient<OrleansState>().ReadAsync(OrleansQueries.Ping, token).ConfigureAwait(false);
        }
    }

    /// <summary>Tries again after each failure but that of the check. For example, a node may not have the state machine yet.</summary>
    private static IDisposable KeepSubscribed<T>(IObservable<T> source) => source
        .RetryWhen(failures => failures.TakeWhile(failure => failure is not OrleansException).Delay(Period))
        .Subscribe();
}
