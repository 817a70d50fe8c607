using System.Collections.Generic;
using System.Linq;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>A client that sends exactly the requests that a scenario gives it, and no Pings.</summary>
internal sealed class ScriptedClient
{
    private readonly World world;
    private readonly Dictionary<ulong, List<Reply>> replies = new() { [0] = [] };
    private ulong lastId, lastSequence;

    public ScriptedClient(Peer server, int minLevel = 0, int maxLevel = 0)
    {
        (world, Host) = (server.World, new(server.World, 30));
        var version = new Proto.ClientVersion { Application = new('\n', 99), MinFeatureLevel = minLevel, MaxFeatureLevel = maxLevel };
        Line = Line.Greet(Host, server, hello => (hello.IsClient, hello.ClientVersion) = (true, version));
        Line.OnFrame = frame =>
        {
            if (frame.Kind == Proto.Kind.ClientReply) replies[frame.Reply.Id].Add(frame.Reply);
        };
        world.Run(world.Plan.Connect);
    }

    public Host Host { get; }

    public Line Line { get; }

    /// <summary>Those that the node has sent by itself.</summary>
    public List<Reply> Statuses => replies[0];

    public Session Session => field ??= Call(new() { OpenSession = new() }).Session;

    public static Wire.Query CreateQuery(RaftQuery query, long value, int padding = 0) =>
        new() { Name = query.Name, Argument = Counter.Encode(value, padding) };

    public Request CreateCommand(int padding = 0) => new()
    {
        Command = new()
        {
            Session = Session.Clone(),
            Sequence = ++lastSequence,
            FirstUnanswered = 1,
            Command_ = Counter.Encode(world.NextNumber(), padding),
        },
    };

    /// <summary>Sends requests in one write. Those without an id get one.</summary>
    /// <returns>The replies to the last one, now and later.</returns>
    public List<Reply> Send(params Request[] requests)
    {
        Line.Send(Encode(requests));
        return replies[requests[^1].Id];
    }

    public byte[] Encode(params Request[] requests)
    {
        foreach (var request in requests.Where(request => request.Id == 0)) replies[request.Id = ++lastId] = [];
        return requests.SelectMany(request => FrameParser.Encode(Proto.Kind.ClientRequest, request.ToByteArray())).ToArray();
    }

    public Reply Call(Request request, double limit = 200)
    {
        var answers = Send(request);
        world.Await(() => answers.Count > 0, limit, "A request is answered", $"{request.KindCase} {request.Id}");
        return answers[0];
    }

    public void CheckRejected(RejectionCause cause, params Request[] requests)
    {
        foreach (var request in requests)
            world.Check(Call(request).Rejected?.Cause == (int)cause, "A wrong request is rejected", $"{cause} for request {request.Id}");
    }
}
