using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.Network;

/// <summary>Random faults of a cluster and its clients. The seed leaves out some kinds, which could hide the others.</summary>
/// <remarks>They act on sockets and certificates. Those of swarms need a <see cref="SimulatedCluster"/>, and there is none here.</remarks>
internal sealed class Faults
{
    private readonly Cluster cluster;
    private readonly Host[] clients;
    private readonly Func<Server, Host, int, Action?>[] kinds;

    public Faults(Cluster cluster, params Host[] clients)
    {
        (this.cluster, this.clients) = (cluster, clients);
        Func<Server, Host, int, Action?>[] all = [Isolate, CutOneWay, SlowDown, Pause, Kill, Reset, Swallow, Renew, Exhaust, Transfer];
        kinds = [.. Enumerable.Range(0, World.Draw(1, 5)).Select(_ => World.Pick(all))];
    }

    private World World => cluster.World;

    /// <summary>Injects faults while some work goes on, and returns when all have ended.</summary>
    public void Run(double duration, Action work)
    {
        for (var start = World.Draw(0, 300); start < duration - 300; start += World.Draw(100, 700))
        {
            var length = Math.Min(World.Draw(100, 2_000), (int)duration - start - 1);
            World.After(start, () => Inject(length));
        }

        World.Run(duration, World.Draw(60, 150), work);
    }

    private static Action CutOneWay(Server server, Host other, int length)
    {
        var path = server.World.Pick(server.PathTo(other), other.PathTo(server));
        path.IsBlocked = true;
        return () => path.IsBlocked = false;
    }

    private static Action SlowDown(Server server, Host other, int length)
    {
        server.PathTo(other).BytesPerSecond = 100_000;
        return () => server.PathTo(other).BytesPerSecond = double.PositiveInfinity;
    }

    private static Action? Pause(Server server, Host other, int length)
    {
        other.Pause(length);
        return null;
    }

    private static Action? Reset(Server server, Host other, int length)
    {
        PickSockets(other).ForEach(socket => socket.Reset());
        return null;
    }

    private static Action? Swallow(Server server, Host other, int length)
    {
        PickSockets(server).ForEach(socket => socket.IsBlackHole = true);
        return null;
    }

    private static Action Renew(Server server, Host other, int length)
    {
        server.Process.Tls?.Renew(node => node.Value != (ulong)other.Number);
        return () => server.Process.Tls?.Renew(_ => true);
    }

    private static Action Exhaust(Server server, Host other, int length)
    {
        other.Process.IsExhausted = true;
        return () => other.Process.IsExhausted = false;
    }

    private static Action? Transfer(Server server, Host other, int length)
    {
        if (other is Server target) _ = server.Node.Operators.TryTransferLeadership(target.Id);
        return null;
    }

    private static List<SimulatedSocket> PickSockets(Host host) => [.. host.Process.OpenSockets.Where(_ => host.World.Pick(false, true))];

    private Action Isolate(Server server, Host other, int length)
    {
        cluster.Servers.ForEach(node => node.SetCut(other, true));
        return () => cluster.Servers.ForEach(node => node.SetCut(other, false));
    }

    private Action Kill(Server server, Host other, int length)
    {
        server.Kill();
        return () => cluster.Restart(server);
    }

    private void Inject(int length)
    {
        var server = World.Pick<Server>([.. cluster.Servers, .. cluster.Servers.Where(node => node.IsLeader)]);
        var (other, kind) = (World.Pick<Host>([.. cluster.Servers, .. clients]), World.Pick(kinds));
        if (!server.Process.IsRunning) return;

        World.Log($"FAULT {kind.Method.Name} with {server.Process.Host} and {other.Process.Host} for {length} ms");
        if (kind(server, other, length) is { } heal) World.After(length, heal);
    }
}
