using System.Reactive;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>Carries renewals and the requests of operators between simulated hosts, with the longest latency of the network.</summary>
/// <remarks>A request or reply is lost only if its link is cut or its receiver has ended: as on TCP, nothing is lost at random.</remarks>
internal sealed class SimulatedPeerRequests : IPeerRequests
{
    private readonly SimulatedCluster cluster;
    private readonly NodeId self;
    private readonly SimulatedHost host;
    private readonly Dictionary<NodeId, TimeSpan> lastMessages = [];
    private Func<NodeId, byte[], Task<byte[]>>? reply;
    private Func<string, byte[], byte[]> renew = (_, _) => [];

    public SimulatedPeerRequests(SimulatedCluster cluster, NodeId self, SimulatedHost host, IObservable<Unit> processEnded)
    {
        (this.cluster, this.self, this.host) = (cluster, self, host);
        Addresses = cluster.Nodes.ToDictionary(node => node, ClientNetwork.GetAddress);
        cluster.Network.ObserveDeliveries(self).TakeUntil(processEnded).Subscribe(delivery => lastMessages[delivery.From] = Now);
    }

    public IReadOnlyDictionary<NodeId, string> Addresses { get; }

    private TimeSpan Now => cluster.ProtocolTime;

    public void Serve(Func<NodeId, byte[], Task<byte[]>> reply) => this.reply = reply;

    public void ServeRenewals(Func<string, byte[], byte[]> renew) => this.renew = renew;

    public Task<byte[]?> RenewAsync(NodeId peer, string machineName, byte[] request, CancellationToken cancellationToken) =>
        SendAsync(peer, receiver => Task.FromResult(receiver.renew(machineName, request)), cancellationToken);

    public TimeSpan? GetSilence(NodeId peer) => lastMessages.TryGetValue(peer, out var at) ? Now - at : null;

    public Task<byte[]?> RequestAsync(NodeId peer, byte[] request, CancellationToken cancellationToken) =>
        SendAsync(peer, receiver => receiver.reply!(self, request), cancellationToken);

    private async Task<byte[]?> SendAsync(
        NodeId peer, Func<SimulatedPeerRequests, Task<byte[]>> getReply, CancellationToken cancellationToken)
    {
        if (!Addresses.ContainsKey(peer) || !cluster.Network.IsLinkUp(self, peer)) return null;
        if (cluster.GetHost(peer) is not SimulatedHost { Peers: { reply: not null } receiver }) return null;

        var answer = new TaskCompletionSource<byte[]>();
        Send(receiver, () => _ = receiver.host.Application.Work.RunAsync(work: null, AnswerAsync));
        return await answer.Task.WaitAsync(cancellationToken).ContinueInline();

        async Task AnswerAsync()
        {
            var bytes = await getReply(receiver);
            receiver.Send(this, () => answer.SetResult(bytes));
        }
    }

    private void Send(SimulatedPeerRequests to, Action receive) => cluster.ProtocolClock.Schedule(cluster.Network.Faults.MaxLatency, () =>
    {
        if (cluster.Network.IsLinkUp(self, to.self)) to.host.Application.Post(_ => receive());
    });
}
