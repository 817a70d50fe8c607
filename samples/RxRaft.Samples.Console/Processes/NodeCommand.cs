using System.Globalization;
using System.Net;

namespace RxRaft.Samples;

/// <summary>A command for a running node, from a key or from a line on standard input.</summary>
internal closed record NodeCommand
{
    private const int MaxProposalCount = 10_000;

    /// <summary>Proposes a number of commands, all at once. Each increments the counter by one.</summary>
    public sealed record Propose(int Count) : NodeCommand;

    /// <summary>Reads the count. The read is linearizable.</summary>
    public sealed record ReadCount : NodeCommand;

    /// <summary>Describes the state of the node.</summary>
    public sealed record ShowState : NodeCommand;

    public sealed record TransferLeadership(NodeId Target) : NodeCommand;

    public sealed record AddMember(NodeId Node) : NodeCommand;

    public sealed record RemoveMember(NodeId Node) : NodeCommand;

    /// <summary>Sets the address of another node, which is new or has moved.</summary>
    public sealed record SetPeerAddress(NodeId Node, EndPoint Address) : NodeCommand;

    public sealed record Quit : NodeCommand;

    /// <returns>The command, or the problem in one line.</returns>
    public static Either<string, NodeCommand> Parse(string line) =>
        line.Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["count"] => new ReadCount(),
            ["state"] => new ShowState(),
            ["quit"] => new Quit(),
            ["propose", var count] => ParseProposalCount(count).Map(number => (NodeCommand)new Propose(number)),
            ["transfer", var node] => ParseNode("transfer", node).Map(id => (NodeCommand)new TransferLeadership(id)),
            ["add", var node] => ParseNode("add", node).Map(id => (NodeCommand)new AddMember(id)),
            ["remove", var node] => ParseNode("remove", node).Map(id => (NodeCommand)new RemoveMember(id)),
            ["peer", var peer] => ParsePeer(peer),
            _ => $"unknown command '{line.Trim()}'; use propose N, count, state, transfer N, add N, remove N, "
                + "peer N=host:port or quit",
        };

    /// <summary>Returns the line that <see cref="Parse"/> accepts.</summary>
    public sealed override string ToString() => this switch
    {
        Propose(var count) => string.Create(CultureInfo.InvariantCulture, $"propose {count}"),
        ReadCount => "count",
        ShowState => "state",
        TransferLeadership(var target) => $"transfer {target.Value}",
        AddMember(var node) => $"add {node.Value}",
        RemoveMember(var node) => $"remove {node.Value}",
        SetPeerAddress(var node, var address) => $"peer {node.Value}={Address.Format(address)}",
        Quit => "quit",
        _ => throw new InvalidOperationException($"Unknown command: {GetType().Name}"),
    };

    private static Either<string, int> ParseProposalCount(string text) =>
        CommandOptions.ParseNumber(text, 1, MaxProposalCount)
            .ToEither($"propose needs a whole number from 1 to {MaxProposalCount}, not '{text}'");

    private static Either<string, NodeId> ParseNode(string command, string text) =>
        Address.ParseNodeId(text).ToEither($"{command} needs the number of a node, not '{text}'");

    private static Either<string, NodeCommand> ParsePeer(string text) =>
        Address.ParseNodeAddress(text).Match(
            peer => Right<string, NodeCommand>(new SetPeerAddress(peer.Node, peer.At)),
            () => $"peer needs N={Address.ExpectedFormat}, not '{text}'");
}
