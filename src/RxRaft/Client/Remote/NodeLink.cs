using System.Linq;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Keeps a client connected to one address. Use it on the client's loop.</summary>
internal sealed class NodeLink : IDisposable
{
    /// <remarks>The first TLS handshake of a process is slow, whatever the silence timeout is.</remarks>
    private static readonly DialOptions DialOptions =
        new(Timeout: TimeSpan.FromSeconds(5), new(Min: TimeSpan.FromMilliseconds(20), Max: TimeSpan.FromSeconds(1)));

    private readonly RaftClientOptions options;
    private readonly IEventLoop loop;
    private readonly Action<LinkCondition> report;
    private readonly Func<LinkUrgency> getUrgency;
    private readonly Dialer<WelcomedConnection> dialer;

    /// <param name="options">Those of the client.</param>
    /// <param name="loop">Its loop.</param>
    /// <param name="address">A valid host:port.</param>
    /// <param name="shakeHands">Begins the handshake on a connected socket.</param>
    /// <param name="report">Gets each change.</param>
    /// <param name="getUrgency">Returns the urgency of the link while no request waits on it.</param>
    public NodeLink(
        RaftClientOptions options, IEventLoop loop, string address, Action<DialedSocket<WelcomedConnection>> shakeHands,
        Action<LinkCondition> report, Func<LinkUrgency> getUrgency)
    {
        (this.options, this.loop, this.report, this.getUrgency) = (options, loop, report, getUrgency);
        dialer = new(options.Network, loop, DialOptions, LanguageExt.Prelude.Seq1(PeerAddress.Parse(address)!.ToHostAddress()))
        {
            ShakeHands = shakeHands,
            OnConnected = Use,
            OnFailed = failure => ReportFailure(failure.Attempt),
        };
        dialer.Step(new DialInput.Start());
    }

    /// <summary>The latest connection; null before the first, and after <see cref="Reconnect"/>.</summary>
    public NodeConnection? Connection { get; private set; }

    public static Proto.Hello CreateHello(ClusterName cluster, ClientVersion version)
    {
        var hello = Handshake.CreateHello(cluster, self: default, peer: default);
        hello.IsClient = true;
        hello.ClientVersion = version.ToProto();
        return hello;
    }

    /// <summary>Dials less often while the client needs no further node.</summary>
    public void SetSpare(bool isSpare) => dialer.Step(new DialInput.SetSpare(isSpare));

    /// <inheritdoc cref="RouteEffect.Reconnect"/>
    public void Reconnect()
    {
        var previous = Connection;
        Connection = null;
        previous?.Dispose();
    }

    public void Dispose()
    {
        dialer.Dispose();
        Connection?.Dispose();
    }

    private void Use(WelcomedConnection welcomed)
    {
        var openedAt = loop.Time;
        var connection = Connection = new(welcomed.Connection, welcomed.Welcome);
        connection.Start(options.SilenceTimeout, getUrgency, status => report(new LinkCondition.Open(Convert(connection.Node, status))));
        welcomed.Connection.WhenClosed(reason =>
        {
            if (Connection == connection) report(new LinkCondition.Failed(reason.Message, ServesNoClients: false));
            dialer.Step(new DialInput.Redial(loop.Time - openedAt));
        });
    }

    private void ReportFailure(FailedAttempt attempt) => report(new LinkCondition.Failed(
        attempt.Message, attempt.Failures.Head.RejectionReason.Is((int)ConnectionRejectionReason.ClientNotServed)));

    private ServerStatus Convert(NodeId node, Status status)
    {
        var members = status.Members
            .Where(member => options.FindProblem(member.Value) is null)
            .Select(member => new MemberAddress(new(member.Key), member.Value));
        var levels = status.FeatureLevels.Select(machine => new StateMachineLevel(machine.Key, machine.Value));
        return new(node, status.Term, status.Leader, status.IsReady, members.ToArray().AsSeq())
        {
            Problem = Handshake.SanitizeForLog(status.Problem),
            Cluster = new(status.ClusterIdentity),
            KnownNodes = status.KnownNodes,
            RestoreTerm = new(status.RestoreTerm),
            FeatureLevels = status.AwaitsLevels ? null : levels.ToValueList(),
        };
    }
}
