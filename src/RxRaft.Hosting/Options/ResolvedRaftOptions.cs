using System.Collections.Immutable;
using System.Linq;
using System.Net;

namespace RxRaft.Hosting;

/// <summary>Validated options, converted to the types of the node and its transport.</summary>
/// <param name="InitialConfiguration">The listed members; none for a node that waits until an operator adds it.</param>
internal sealed record ResolvedRaftOptions(
    TcpTransportOptions Transport, Option<ClusterConfiguration> InitialConfiguration, ProtocolOptions Protocol)
{
    public NodeId NodeId => Transport.NodeId;

    public ClusterName Cluster => Transport.Cluster;

    /// <summary>Problems that the transport and the node would report at their start.</summary>
    private Seq<string> Problems => Transport.Problems
        .ConcatStrict(InitialConfiguration.Match(configuration => Protocol.FindProblems(NodeId, configuration), Protocol.FindProblems));

    /// <exception cref="ArgumentException">Options are invalid. The message lists all problems.</exception>
    public static ResolvedRaftOptions Require(RaftOptions options, string hostName) =>
        Resolve(options, hostName).Match(valid => valid, problems => throw new ArgumentException($"Raft: {string.Join("; ", problems)}"));

    /// <summary>Converts the options, or returns all problems, each with the invalid value.</summary>
    /// <param name="hostName">Used if <see cref="RaftOptions.IdFromHostName"/> is set.</param>
    public static Validation<string, ResolvedRaftOptions> Resolve(RaftOptions options, string hostName)
    {
        if (HostingOptionsValidation.FindNulls(options) is { IsEmpty: false } nulls) return Fail<string, ResolvedRaftOptions>(nulls);

        var protocol = options.Protocol;
        var (cluster, nodeId) = (ParseCluster(options), ResolveNodeId(options, hostName));
        var (listen, peers, tls) = (OptionParsing.ParseListenEndPoint(options.Listen), ParsePeers(options), LoadTls(options.Tls));
        var unreadable = Seq(cluster.FailToSeq(), nodeId.FailToSeq(), listen.FailToSeq(), peers.FailToSeq(), tls.FailToSeq()).Flatten();
        var resolved = unreadable.IsEmpty
            ? Success<string, ResolvedRaftOptions>(new(
                new TcpTransportOptions((ClusterName)cluster, (NodeId)nodeId, (IPEndPoint)listen, options.Transport)
                {
                    Peers          = ((NodeEndPoints)peers).AsEnumerable().ToDictionary(),
                    Tls            = ((Option<TlsOptions>)tls).Case as TlsOptions,
                    AllowPlaintext = options.AllowPlaintext,
                    Clients        = options.Clients.ToImmutableDictionary(),
                },
                options.Join ? None : Some(ClusterConfiguration.OfNodes(toSeq(((NodeEndPoints)peers).Keys))),
                protocol))
            : Fail<string, ResolvedRaftOptions>(unreadable);

        var problems = resolved.Match(valid => valid.Problems, failures => failures.ConcatStrict(protocol.FindProblems()))
            .ConcatStrict(HostingOptionsValidation.FindProblems(options));
        return problems.IsEmpty ? resolved : Fail<string, ResolvedRaftOptions>(problems.Strict());
    }

    private static Validation<string, ClusterName> ParseCluster(RaftOptions options) =>
        ClusterName.FindProblem(options.Cluster ?? "").Case is string problem
            ? Fail<string, ClusterName>($"{nameof(options.Cluster)} is '{options.Cluster}': {problem}")
            : Success<string, ClusterName>(new(options.Cluster!));

    private static Validation<string, NodeId> ResolveNodeId(RaftOptions options, string hostName) =>
        (options.Id, options.IdFromHostName) switch
        {
            ({ } id, false) => Success<string, NodeId>(new(id)),
            (null, true) => OptionParsing.ParseIdFromHostName(hostName),
            ({ } id, true) => Fail<string, NodeId>(
                $"{nameof(options.Id)} is {id}, and {nameof(options.IdFromHostName)} is set: use only one of them"),
            (null, false) => Fail<string, NodeId>(
                $"{nameof(options.Id)} is missing: set it or {nameof(options.IdFromHostName)}"),
        };

    private static Validation<string, NodeEndPoints> ParsePeers(RaftOptions options)
    {
        if (options.Peers.Count == 0)
            return Fail<string, NodeEndPoints>(
                $"{nameof(options.Peers)} is empty: it must have the address of every node, including this one");

        var (addresses, problems) = (NodeEndPoints.Empty, Seq<string>());
        foreach (var (key, text) in options.Peers)
        {
            var (id, address) = (OptionParsing.ParseId(key), OptionParsing.ParseAddress($"{nameof(options.Peers)}:{key}", text));
            if ((id.Case, address.Case) is not (NodeId node, EndPoint endPoint))
                problems = problems.ConcatStrict(id.FailToSeq()).ConcatStrict(address.FailToSeq());
            else if (addresses.ContainsKey(node)) problems = problems.Add($"{nameof(options.Peers)} has {node} twice, also as '{key}'");
            else addresses = addresses.Add(node, endPoint);
        }

        return problems.IsEmpty ? Success<string, NodeEndPoints>(addresses) : Fail<string, NodeEndPoints>(problems);
    }

    private static Validation<string, Option<TlsOptions>> LoadTls(TlsOptions? tls) =>
        tls is null ? Success<string, Option<TlsOptions>>(None) : tls.Load().Map(Some);
}
