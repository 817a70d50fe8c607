using System.Collections.Generic;
using RxRaft.Wire;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>The node of client.proto, as far as connections go. A scenario answers all requests but the Pings.</summary>
internal sealed class ScriptedNode : Host
{
    public const ulong Identity = 77;
    public const uint PingInterval = 15_000;

    private Line? asker;

    public ScriptedNode(World world, int number, ulong leader = 1) : base(world, number)
    {
        Status = new() { Term = 1, Leader = leader, IsReady = true, ClusterIdentity = Identity, KnownNodes = 3 };
        Line.Listen(this, line => line.OnFrame = frame => OnFrame(line, frame));
    }

    public Wire.Status Status { get; }

    public Cause? Rejection { get; set; }

    public List<Line> Lines { get; } = [];

    /// <summary>Without Pings, credits and cancellations.</summary>
    public List<Request> Requests { get; } = [];

    public List<ulong> Cancelled { get; } = [];

    public long Granted { get; private set; }

    public int Pings { get; private set; }

    public bool IsMute { get; set; }

    public Func<Request, Reply?> Answer { get; set; } = _ => null;

    /// <summary>Starts nodes 1 to 3, of which 1 leads, and a client that is connected to all.</summary>
    public static (CounterClient Client, ScriptedNode[] Nodes) StartGroup(World world, double? timeout = null)
    {
        ScriptedNode[] nodes = [new(world, 1), new(world, 2), new(world, 3)];
        var client = new CounterClient(world, 20, [1, 2, 3], timeout);
        world.Run(world.Draw(300, 500));
        return (client, nodes);
    }

    public static Reply CreateValue(long value) =>
        new() { Value = new() { Value_ = Counter.Encode(value), Index = (ulong)value + 1, ClusterIdentity = Identity } };

    public static Reply CreateRefusal(RejectionCause cause) => new() { Rejected = new() { Cause = (int)cause } };

    /// <summary>Answers only the requests for a session.</summary>
    public static Reply? OpenSession(Request request) =>
        request.OpenSession is null ? null : new() { Session = new() { Id = request.Id, ClusterIdentity = Identity, LifetimeMs = 60_000 } };

    /// <summary>Changes the status, and waits until the client has reacted.</summary>
    public void Announce(ulong term, ulong leader, bool isReady = true)
    {
        (Status.Term, Status.Leader, Status.IsReady) = (term, leader, isReady);
        Lines.ForEach(line => SendStatus(line, 0));
        World.Run(World.Plan.RoundTrip + 2);
    }

    /// <summary>Answers the latest request, and waits until the client has reacted.</summary>
    public void Send(Reply reply)
    {
        reply.Id = Requests[^1].Id;
        asker!.Send(Proto.Kind.ClientReply, reply);
        World.Run(World.Plan.RoundTrip);
    }

    private void SendStatus(Line line, ulong id) =>
        line.Send(Proto.Kind.ClientReply, new Reply { Id = id, Status = Status, ElapsedTime = 500 });

    private void OnFrame(Line line, WireFrame frame)
    {
        if (IsMute) return;

        if (frame.Kind != Proto.Kind.Hello) OnRequest(line, frame.Request);
        else if (Rejection is { } cause) line.SendFirst(Proto.Kind.Rejection, new Proto.Rejection { Reason = (uint)cause });
        else Welcome(line);
    }

    private void Welcome(Line line)
    {
        var welcome = new Proto.Welcome { Version = 3, Node = (ulong)Number, MaxFrameBytes = 8_192, PingIntervalMs = PingInterval };
        Lines.Add(line.SendFirst(Proto.Kind.Welcome, welcome));
        line.Send(FrameParser.Encode((Proto.Kind)99, 255));     // must be ignored
        SendStatus(line, 0);
    }

    private void OnRequest(Line line, Request request)
    {
        if (request.HasCredit) Granted += request.Credit;
        else if (request.Cancel is not null) Cancelled.Add(request.Id);
        else if (request.Ping is not null)
        {
            Pings++;
            SendStatus(line, request.Id);
        }
        else
        {
            Requests.Add(request);
            asker = line;
            if (Answer(request) is { } reply) line.Send(Proto.Kind.ClientReply, new Reply(reply) { Id = request.Id });
        }
    }
}
