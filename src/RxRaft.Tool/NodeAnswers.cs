using System.Text.Json;
using System.Text.Json.Nodes;

namespace RxRaft.Tool;

/// <summary>What one address has answered to the request for the status. It has either a status or a failure.</summary>
internal sealed record NodeAnswer(Uri Url, ClusterStatus? Status, ToolException? Failure = null);

/// <summary>The answers of all addresses. One node cannot show that it is behind, or that another cluster has its name.</summary>
/// <param name="all">In the order of the addresses.</param>
internal sealed class NodeAnswers(IReadOnlyList<NodeAnswer> all)
{
    private readonly ClusterStatus[] statuses = [.. all.Select(answer => answer.Status).OfType<ClusterStatus>()];

    public IReadOnlyList<NodeAnswer> All => all;

    /// <summary>The view of a cluster that serves, with the latest leader. Without a leader, that with the latest log.</summary>
    /// <exception cref="ToolException">No node has answered.</exception>
    public ClusterStatus Best => statuses.MaxBy(Rank) ?? throw CreateFailure();

    /// <summary>Whether the nodes have the logs of different clusters. A blank node belongs to none.</summary>
    public bool AreOfSeveralClusters => statuses.Where(HasLog).DistinctBy(status => status.Node.ClusterIdentity).Count() > 1;

    /// <summary>The view of a node that belongs to a cluster; null if all that answer are blank.</summary>
    public ClusterStatus? OfMember => statuses.FirstOrDefault(status => status.Node.ClusterIdentity != ClusterIdentity.None);

    /// <summary>Why an address has not answered; null if all have.</summary>
    public ToolException? FirstFailure => all.Select(answer => answer.Failure).FirstOrDefault(failure => failure is not null);

    /// <summary>Returns the addresses to which a request may be sent.</summary>
    /// <remarks>A frozen process would accept a change now, and execute it at any later time. So each must have answered.</remarks>
    /// <exception cref="ToolException">There is none, or it is unclear which cluster is meant.</exception>
    public IReadOnlyList<NodeAnswer> RequireOneCluster()
    {
        if (AreOfSeveralClusters)
            throw new ToolException(ExitCode.Refused,
                "The addresses belong to different clusters: compare them with rxraft status, and give --url the addresses of one cluster");

        // The status has a policy of its own.
        return all.Where(answer => answer.Failure is null or { Code: ExitCode.NotAllowed }).ToList() is [_, ..] running
            ? running
            : throw CreateFailure();
    }

    /// <summary>Returns a line for each address, unless all nodes that answer follow one leader.</summary>
    public IEnumerable<string> DescribeDisagreement()
    {
        var haveOneLeader = statuses.All(status => status.Leader is not null && status.Leader == Best.Leader);
        if (all.Count == 1 || (haveOneLeader && !AreOfSeveralClusters)) return [];

        return
        [
            "",
            AreOfSeveralClusters
                ? "The addresses belong to DIFFERENT CLUSTERS. Keep one, and stop the nodes of the others:"
                : "The nodes have no common leader:",
            .. Output.FormatTable([["URL", "NODE", "CLUSTER", "IDENTITY", "LEADER", "TERM", "LAST-ENTRY", "STATE"], .. all.Select(Format)]),
        ];
    }

    /// <summary>Returns the best view, with the answer of each address in the member <c>answers</c>.</summary>
    public JsonNode ToJson()
    {
        var json = JsonSerializer.SerializeToNode(Best, JsonSerializerOptions.Web)!;
        json["answers"] = JsonSerializer.SerializeToNode(
            all.Select(answer => new { answer.Url, answer.Status?.Leader, answer.Status?.Node, Failure = answer.Failure?.Message }),
            JsonSerializerOptions.Web);
        return json;
    }

    /// <remarks>The members show nothing: a blank node reports those of the cluster that its peers belong to.</remarks>
    private static bool HasLog(ClusterStatus status) => status.Node.LastIndex > 0;

    /// <remarks>Only voters have the alarm.</remarks>
    private static bool IsUnconfirmed(ClusterStatus status) => status.Members.Select(member => member.Node).Append(status.Node)
        .Any(node => node?.Alarms.Contains(nameof(AlarmKind.RestoreUnconfirmed)) == true);

    /// <remarks>Of equal views the first counts, so that the same address answers each time while there is a leader.</remarks>
    private static (bool, bool, bool, bool, ulong, ulong) Rank(ClusterStatus status)
    {
        var (term, index) = status.Leader is null ? (status.Node.LastTerm, status.Node.LastIndex) : (status.Term, 0);
        return (HasLog(status), status.Members.Count > 0, !IsUnconfirmed(status), status.Leader is not null, term, index);
    }

    private static string[] Format(NodeAnswer answer) => answer.Status is not { Node: var node } status
        ? [answer.Url.Authority, .. Enumerable.Repeat("-", 6), answer.Failure!.Message]
        :
        [
            answer.Url.Authority, $"S{node.Id}", status.Cluster, $"{node.ClusterIdentity}",
            status.Leader is { } leader ? $"S{leader}" : "-",
            $"{status.Term}", $"{node.LastTerm}:{node.LastIndex}",
            !HasLog(status) ? "blank" : IsUnconfirmed(status) ? "unconfirmed" : "established",
        ];

    private ToolException CreateFailure() =>
        all.Select(answer => answer.Failure!).FirstOrDefault(failure => failure.Code != ExitCode.Unavailable) ?? new(ExitCode.Unavailable,
            string.Concat(all.Select(answer => $"{answer.Failure!.Message}. "))
            + "Try again if the nodes are starting, or give the HTTP address of a running node with --url");
}
