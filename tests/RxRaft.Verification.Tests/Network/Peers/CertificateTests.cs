using System.Linq;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>Certificates that are renewed, revoked, wrong, or slow to check.</summary>
public sealed class CertificateTests
{
    [Fact]
    public void Renewal_loses_and_reorders_nothing() => Script.Play(world =>
    {
        world.UsesTls = true;
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        world.Sockets.BufferBytes = world.Pick(4_000, plan.BufferBytes);
        a.PathTo(b).BytesPerSecond = 1_000_000;
        for (var renewals = 1; renewals <= 5; renewals++)
        {
            world.After(world.Draw(0, 20), () => a.Process.Tls!.Renew(_ => true));
            world.Run(plan.Connect + 40, 10, () =>
            {
                a.Forward(2, 6_000);
                a.Forward(2);
            });
            world.Check(a.Opened == renewals + 1, "A renewal opens one new connection at once");
            world.Run(100);
        }

        world.Check(b.Received.SequenceEqual(a.Sent) && b.Closed == 0, "A renewal loses and reorders nothing");
        world.Check(b.Events.OfType<TransportEvent.Disconnected>().All(end => !end.Detail.Contains("replaced")), "A drain ends first");
        a.Process.Tls!.Renew(_ => true);
        world.Await(() => a.Opened == 7, plan.Connect, "A drain ends when the peer has read all");
        world.Run(100);
        a.SocketTo(b).IsBlackHole = true;
        a.Process.Tls!.Renew(_ => true);
        world.Await(() => a.Opened == 8 || !a.Reaches(b), plan.KeepAlive, plan.KeepAlive + 2 * plan.Connect, "A drain has a short limit");
        a.CheckDelivery(b, plan.Connect);
    });

    [Fact]
    public void Untrusted_peer_has_no_link_until_the_trust_returns() => Script.Play(world =>
    {
        world.UsesTls = true;
        var ((a, b), plan) = (Peer.StartPair(world), world.Plan);
        a.Process.Tls!.Renew(_ => false);
        world.Await(() => a.CountRejected(Cause.TlsFailed) == 1, 1, "An untrusted peer is no longer heard");
        world.Await(() => a.Closed == 1, plan.HandshakeTimeout - 1, plan.HandshakeTimeout + plan.Pong + 1, "An untrusted link ends");
        world.Run(2_000, 100, () => b.Append(1));
        world.Check(a.Received.Count == 0 && a.Opened == 1, "An untrusted peer gets no connection");
        world.Check(Math.Max(a.Attempts.Count, b.Attempts.Count) < 24, "Attempts back off");
        a.Process.Tls.CheckTime = TimeSpan.FromMilliseconds(world.Pick(5, 300));
        a.Process.Tls.Renew(_ => true);
        world.Await(() => a.Reaches(b) && b.Reaches(a), plan.MaxDelay + 300 + plan.Connect, "Links recover when the trust returns");
    });

    [Fact]
    public void Certificate_must_name_its_node() => Script.Play(world =>
    {
        world.UsesTls = true;
        var (a, impostor) = (new Peer(world, 1, [2]), new Peer(world, 2, [1], owner: world.Pick(0, 3)));
        impostor.Transport.Clients.Handler = (_, _, _) => { };
        var client = new CounterClient(world, 20, [2]);
        world.Run(300);
        world.Check(a.Opened + impostor.Opened == 0 && a.CountRejected(Cause.WrongCertificate) > 0, "A certificate must name its node");
        world.Check(world.Tap.CountFrames(a, Proto.Kind.Hello) == 0, "An impostor gets no Hello");
        world.Check(client.Changes is [{ IsConnected: false }] && client.Attempts.Count > 1, "A client checks the name of a node");
    });

    [Fact]
    public void Certificate_must_name_its_client() => Script.Play(world =>
    {
        world.UsesTls = true;
        var server = new Peer(world, 5, []);
        var nameless = new Line(new(world, 9), server).Send([22, .. BitConverter.GetBytes((long)SimulatedTls.Nameless)]);
        nameless.IsReading = false;
        nameless.SendFirst(Proto.Kind.Hello, NodeLink.CreateHello(new(World.ClusterName), ClientVersion.Unknown));
        world.Await(() => server.CountRejected(Cause.WrongCertificate) == 1, world.Plan.Connect, "A certificate must name its client");
    });
}
