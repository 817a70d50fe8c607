using System.Collections.Generic;
using System.Linq;
using System.Net;
using RxRaft.Client;

namespace RxRaft.Hosting;

/// <summary>Validated options of a group, converted to those of its client and of its node.</summary>
/// <param name="Node">Null unless this process is a voter.</param>
internal sealed record ResolvedGroupOptions(RemoteClientOptions Client, RaftOptions? Node)
{
    /// <summary>Converts the options, or returns problems, each a sentence that says what to do.</summary>
    public static Validation<string, ResolvedGroupOptions> Resolve(RaftGroupOptions options)
    {
        if (options.BindingProblems + toSeq(FindVoterProblems(options)).Strict() is { IsEmpty: false } voterProblems)
            return Fail<string, ResolvedGroupOptions>(voterProblems);

        var node = CreateNodeOptions(options);
        if (node is not null && FindNodeProblems(node) is { IsEmpty: false } nodeProblems)
            return Fail<string, ResolvedGroupOptions>(nodeProblems);

        var client = new RaftClientOptions
        {
            Cluster = options.Cluster,
            Tls = options.Tls,
            AllowPlaintext = options.AllowPlaintext,
            RequestTimeout = options.RequestTimeout,
        };
        foreach (var voter in options.Voters.Values) client.Addresses.Add(voter.Address);
        return client.Resolve().Map(resolved => new ResolvedGroupOptions(resolved, node));
    }

    private static IEnumerable<string> FindVoterProblems(RaftGroupOptions options)
    {
        if (options.Id is not null || options.IdFromHostName || options.Peers.Count > 0)
            yield return "Id, IdFromHostName and Peers are not used here: list the voters in Voters, each with its Name and Address";
        else if (options.Voters.Count == 0)
            yield return "Voters is empty: name the three or five processes that are voters, each with its Name and Address";

        foreach (var (id, voter) in options.Voters)
        {
            if (OptionParsing.ParseId(id).Match(parsed => parsed == default, _ => true))
                yield return $"Voters has the key '{id}': use the voter's node id, a number from 1";
            if (string.IsNullOrWhiteSpace(voter.Name)) yield return $"Voters:{id}:Name is empty: set it to the name of that process";
            if (voter.LeaderPriority < 0) yield return $"Voters:{id}:LeaderPriority is negative: it must be at least 0";
            if (PeerAddress.FindProblem(voter.Address ?? "", options.Tls is not null || options.AllowPlaintext) is { } problem)
                yield return $"Voters:{id}:Address is '{voter.Address}': {problem}";
        }

        foreach (var problem in FindRepeated(options, "name", voter => voter.Name)) yield return problem;
        foreach (var problem in FindRepeated(options, "address", voter => voter.Address)) yield return problem;
    }

    private static IEnumerable<string> FindRepeated(RaftGroupOptions options, string noun, Func<VoterOptions, string> get) => options.Voters
        .GroupBy(voter => get(voter.Value), voter => voter.Key, StringComparer.OrdinalIgnoreCase)
        .Where(same => same.Count() > 1 && !string.IsNullOrWhiteSpace(same.Key))
        .Select(same => $"The voters {string.Join(" and ", same)} have the same {noun}, '{same.Key}': give each its own");

    private static Seq<string> FindNodeProblems(RaftOptions node) => node.DataDirectory is null
        ? Seq1("DataDirectory is missing, but this process is a voter: set it to a directory of its own that survives a restart")
        : ResolvedRaftOptions.Resolve(node, hostName: "").FailToSeq();

    private static RaftOptions? CreateNodeOptions(RaftGroupOptions options)
    {
        var (id, own) = options.Voters.FirstOrDefault(voter => voter.Value.Name.Equals(options.Name, StringComparison.OrdinalIgnoreCase));
        if (own is null) return null;

        var node = options.CopyFor(
            OptionParsing.ParseId(id).SuccessToSeq().Head.Value, options.Listen is { Length: > 0 } listen ? listen : GetListenAddress(own),
            options.Voters.ToDictionary(voter => voter.Key, voter => voter.Value.Address));
        if (own.LeaderPriority is { } priority) node.Settings = node.Settings with { LeaderPriority = priority };
        return node;
    }

    private static string GetListenAddress(VoterOptions voter) => PeerAddress.Parse(voter.Address) is DnsEndPoint name
        ? $"{new IPEndPoint(TcpTransportOptions.IsLoopback(name) ? IPAddress.Loopback : IPAddress.IPv6Any, name.Port)}"
        : voter.Address;
}
