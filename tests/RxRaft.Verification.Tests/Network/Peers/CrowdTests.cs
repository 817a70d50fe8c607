using System.Linq;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>More connections than a transport has slots for.</summary>
public sealed class CrowdTests
{
    [Fact]
    public void Closed_handshake_still_counts_for_its_host() => Script.Play(world =>
    {
        world.UsesTls = true;
        world.Options = world.Options with { MaxConcurrentHandshakes = 2 };
        var (a, greedy, modest) = (new Peer(world, 1, []), new Host(world, 8), new Host(world, 9));
        a.Process.Tls!.CheckTime = TimeSpan.FromSeconds(10);
        Begin(greedy);
        world.Run(world.Plan.HandshakeTimeout);
        var leaving = new Line(modest, a).Send([22]);
        world.Run(50);
        var (fair, unfair) = (Begin(modest), Begin(greedy));
        leaving.Socket.Dispose();
        world.Run(50);
        world.Check(fair.BytesReceived > 0 && unfair.BytesReceived == 0, "A closed handshake still counts for its host");

        ISocket Begin(Host host)
        {
            var line = new Line(host, a).Send([22, .. BitConverter.GetBytes(9L)]);
            world.Run(50);
            return line.Socket;
        }
    });

    [Fact]
    public void Free_slot_goes_to_the_host_with_the_fewest_handshakes() => Script.Play(world =>
    {
        var (slots, plan) = (world.Draw(2, 5), world.Plan);
        world.Options = world.Options with { MaxConcurrentHandshakes = slots };
        var (a, greedy, modest) = (new Peer(world, 1, [8, 9]), new Host(world, 8), new Host(world, 9));
        var silent = new Line(modest, a);
        var running = Enumerable.Range(0, slots).Select(_ => Begin(greedy)).ToList();
        var (fair, older, newer) = (Begin(modest), Begin(greedy), Begin(greedy));
        world.Check(running.All(line => line.IsWelcomed) && !fair.IsWelcomed, "MaxConcurrentHandshakes holds");
        running[0].Socket.Dispose();
        world.Await(() => fair.IsWelcomed, plan.RoundTrip, "The host with the fewest handshakes comes first");
        fair.Send(Proto.Kind.Ping);
        world.Await(() => newer.IsWelcomed, plan.RoundTrip, "The newest connection comes first");
        var left = running[1].Frames[0].Time + plan.HandshakeTimeout / 2 - world.Now;
        world.Await(() => older.IsWelcomed, left - 1, left + 1, "A stalled handshake gives way after half of the timeout");
        world.Run(plan.HandshakeTimeout / 4);
        world.Check(a.CountRejected(Cause.TooManyHandshakes) == 1 && !silent.HasEnded, "No more handshakes are closed than must be");
        Begin(modest);
        world.Check(a.CountRejected(Cause.TooManyHandshakes) <= 2, "No more handshakes are closed than must be");

        Line Begin(Host host)
        {
            var line = Line.Greet(host, a, hello => hello.IsTentative = true);
            world.Run(2 * plan.RoundTrip);
            return line;
        }
    });

    [Fact]
    public void Host_that_floods_loses_its_oldest_connections() => Script.Play(world =>
    {
        var (room, excess) = (world.Draw(5, 12), world.Draw(105, 112));
        world.Options = world.Options with { MaxConcurrentHandshakes = 2, MaxClients = room - 2 };
        var (a, flooder) = (new Peer(world, 1, []), new Host(world, 8));
        var innocent = new Line(new(world, 9), a);
        var flood = Enumerable.Range(1, room + excess - 1).Select(_ => new Line(flooder, a)).ToList();
        world.Run(600);
        world.Check(a.SocketCount == room && a.CountRejected(Cause.TooManyHandshakes) == excess, "The number of waiters is limited");
        world.Check(!innocent.HasEnded && flood.Take(excess).All(line => line.HasEnded), "A host that floods loses its oldest connections");
        world.Check(a.Events.Count == 101 && a.Events[^1] == new TransportEvent.EventsSuppressed(excess - 100), "100 events in a second");
        world.Run(world.Plan.HandshakeTimeout);
        world.Check(a.Events.Count == 101 + room && a.SocketCount == 0, "Events return in the next second");
    });

    [Fact]
    public void Closed_handshake_keeps_its_slot_while_its_check_runs() => Script.Play(world =>
    {
        world.UsesTls = true;
        world.Options = world.Options with { MaxConcurrentHandshakes = 1 };
        var (a, other, check) = (new Peer(world, 1, []), new Host(world, 9), world.Plan.HandshakeTimeout + world.Draw(200, 500));
        a.Process.Tls!.CheckTime = TimeSpan.FromMilliseconds(check);
        byte[] record = [22, .. BitConverter.GetBytes(9L)];
        new Line(other, a).Send(record);
        world.Run(50);
        var next = new Line(other, a).Send(record);
        world.Await(() => next.Socket.BytesReceived > 0, check - 50, check, "A closed handshake keeps its slot while its check runs");
        world.Check(a.CountRejected(Cause.TooManyHandshakes) == 1, "A rejection is counted once");
    });
}
