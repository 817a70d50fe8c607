using System.Linq;
using System.Net;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>What operators learn from a transport and a client.</summary>
public sealed class ReportTests
{
    [Fact]
    public void Failure_names_its_step() => Script.Play(world =>
    {
        world.UsesTls = true;
        var (a, quitter) = (new Peer(world, 1, [2, 3, 4]), new Host(world, 9));
        Line.Listen(new(world, 3), line => line.IsReading = false);
        Line.Listen(new(world, 4), line => line.Send([22, .. BitConverter.GetBytes(4L)]).IsReading = false);
        a.Transport.AddPeer(new(5), new DnsEndPoint("missing.test", 1));
        world.Sockets.Names["refusing.test"] = [quitter.Process.Host];
        a.Transport.AddPeer(new(6), new DnsEndPoint("refusing.test", 1));
        world.After(100, new Line(quitter, a).Send([22]).Socket.Dispose);
        world.UsesTls = false;
        var plain = new Peer(world, 7, []);
        world.After(100, new Line(quitter, plain).Send(FrameParser.Preface).Socket.Dispose);
        var (timeout, failures) = (world.Plan.HandshakeTimeout, a.Events.OfType<TransportEvent.ConnectFailed>());
        world.Await(() => failures.Count() == 5, timeout - 1, timeout + 1, "All steps together have HandshakeTimeout");
        var details = failures.OrderBy(failure => failure.Peer.Value).Select(failure => failure.Detail).ToList();
        var steps = details.Select(detail => detail.Split(' ')[0]);
        world.Check(steps.SequenceEqual(["TCP", "TLS", "RxRaft", "Lookup", "TCP"]), "A failure names its step");
        world.Check(
            details[4].Contains("10.0.0.9") && !details[4].Contains("Lookup"), "A failure names the address, and no missing family");
        world.Check(a.CountRejected(Cause.TlsFailed) == 1 && plain.CountRejected(Cause.NotRaft) == 1, "An aborted handshake is counted");
    });

    [Fact]
    public void Every_alarm_and_problem_of_a_certificate_is_reported() => Script.Play(world =>
    {
        world.UsesTls = true;
        var (a, client) = (new Peer(world, 1, []), new CounterClient(world, 20, [2]));
        var (alarms, events, setup) = (((ITransport)a.Transport).Alarms.Record(), a.Transport.Events.Record(), a.Process.TlsSetup!);
        setup.SetAlarm(AlarmKind.CertificateRefused, "first");
        setup.SetAlarm(AlarmKind.CertificateRefused, "first");
        setup.SetAlarm(AlarmKind.CertificateRefused, "second");
        setup.SetAlarm(AlarmKind.CertificateRefused, None);
        world.Check(alarms.Items is [[], [{ Message: "first" }], [{ Message: "second" }], []], "Alarms are emitted after each change");
        setup.SetAlarm(AlarmKind.CertificateRefused, "same");
        setup.SetAlarm(AlarmKind.CertificateExpiring, "same");
        setup.SetAlarm(AlarmKind.CertificateRefused, None);
        world.Check(alarms.Items is [.., [_, _], [{ Kind.Name: nameof(AlarmKind.CertificateExpiring) }]], "Alarms are independent");
        world.Check(a.Transport.CertificateExpiry == a.Process.Tls!.Expiry, "A transport describes itself");
        world.Check(!client.Process.TlsSetup!.FindProblems(new(null!, [])).IsEmpty, "A renewed certificate is checked");
        var problem = new TransportEvent.CertificateProblem("It expires", PreventsConnections: false);
        for (var i = 0; i < 120; i++) setup.Report(problem);
        client.Process.TlsSetup!.Report(problem);
        a.Stop();
        world.Check(events is { Items.Count: 120, IsCompleted: true }, "Problems of certificates are never suppressed");
        world.Check(client.CertificateProblems is ["It expires"], "A client reports the problems of its certificate");
        world.Check(
            Try(() => fun(() => a.Transport.AddPeer(new(2), World.GetAddress(2)))()).IsFail(), "A disposed transport takes no peer");
    });
}
