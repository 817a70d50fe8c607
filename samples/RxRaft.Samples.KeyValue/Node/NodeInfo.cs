using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Samples.KeyValue;

/// <summary>Formats the reply to INFO.</summary>
internal static class NodeInfo
{
    private static readonly DateTime StartTime = DateTime.UtcNow;

    /// <param name="sections">Names in upper case; empty for all sections.</param>
    /// <param name="server">Knows the connected clients.</param>
    /// <param name="health">Result of the node's health check.</param>
    public static async Task<string> FormatInfoAsync(this StoreNode node, Seq<string> sections, RespServer server, HealthReportEntry health)
    {
        var store  = await node.ReadLatestStoreAsync().ConfigureAwait(false);
        var status = node.Raft.Status;
        var all = Seq<(string Name, Seq<(string, object)> Fields)>(
            ("Server", GetServerFields(node)),
            ("Clients", GetClientFields(server)),
            ("Persistence", GetPersistenceFields(node, status)),
            ("Replication", GetReplicationFields()),
            ("Raft", GetRaftFields(node, status, health)),
            ("Cluster", Seq1(("cluster_enabled", (object)0))),
            ("Keyspace", GetKeyspaceFields(store)));
        var selected = sections.IsEmpty || sections.Exists(name => name is "ALL" or "DEFAULT" or "EVERYTHING")
            ? all
            : all.Filter(section => sections.Contains(section.Name.ToUpperInvariant()));
        return string.Join("\r\n", selected.Map(section => FormatSection(section.Name, section.Fields)));
    }

    private static Seq<(string, object)> GetServerFields(StoreNode node) => Seq<(string, object)>(
        ("redis_version", "7.2.0"), ("redis_mode", "standalone"), ("server_name", "rxraft"),
        ("process_id", Environment.ProcessId), ("tcp_port", node.Options.ClientEndPoint.Port),
        ("uptime_in_seconds", (long)(DateTime.UtcNow - StartTime).TotalSeconds));

    private static Seq<(string, object)> GetClientFields(RespServer server) => Seq<(string, object)>(
        ("connected_clients", server.ClientCount),
        ("mem_clients_normal", server.ClientMemory.UsedBytes),
        ("maxmemory_clients", server.ClientMemory.MaxBytes),
        ("evicted_clients", server.ClientMemory.EvictedClients));

    private static Seq<(string, object)> GetPersistenceFields(StoreNode node, NodeStatus status) => Seq<(string, object)>(
        ("disk_directory", node.Options.DataDirectory), ("disk_bytes", GetDirectorySize(node.Options.DataDirectory)),
        ("log_first_index", status.FirstIndex.Value), ("log_last_index", status.LastIndex.Value),
        ("log_durable_index", status.DurableIndex.Value), ("snapshot_index", status.SnapshotIndex.Value));

    /// <summary>Redis clients expect the role "master" from a node that accepts writes, and every node does.</summary>
    private static Seq<(string, object)> GetReplicationFields() => Seq<(string, object)>(
        ("role", "master"), ("connected_slaves", 0));

    private static Seq<(string, object)> GetRaftFields(StoreNode node, NodeStatus status, HealthReportEntry health)
    {
        var leader = status.Leader.ToOption();
        return Seq<(string, object)>(
                ("raft_node", status.Id.Value), ("raft_role", GetRoleName(status)), ("raft_term", status.Term.Value),
                ("raft_leader", leader.Match(id => $"{id.Value}", () => "")),
                ("raft_leader_address", leader.Bind(node.Options.ClientAddresses.Find).Match(Address.Format, () => "")),
                ("raft_members", string.Join(',', status.Membership.Members.Select(member => member.Value))),
                ("raft_commit_index", status.CommitIndex.Value), ("raft_applied_index", status.AppliedIndex.Value),
                ("raft_lag", status.CommitIndex.Value - status.AppliedIndex.Value),
                ("raft_health", $"{health.Status}".ToLowerInvariant()),
                ("raft_health_reason", StartupFailure.ToSingleLine(RaftCommands.AddAdvice(health.Description ?? ""))))
            .Concat(GetFollowerFields(status)).Strict();
    }

    /// <summary>One field for each follower if this node is the leader, else none.</summary>
    private static Seq<(string, object)> GetFollowerFields(NodeStatus status) =>
        toSeq(status.MatchIndexes.AsEnumerable()).Map(follower => (
            $"raft_follower_{follower.Key.Value}",
            (object)FormattableString.Invariant(
                $"match_index={follower.Value.Value},lag={GetLag(status, follower.Value)}"))).Strict();

    private static ulong GetLag(NodeStatus status, LogIndex matchIndex) =>
        status.LastIndex.Value - Math.Min(status.LastIndex.Value, matchIndex.Value);

    private static Seq<(string, object)> GetKeyspaceFields(Store store) => store.Count == 0
        ? Seq1(("clock_ms", (object)store.Now))
        : Seq<(string, object)>(
            ("db0", FormattableString.Invariant($"keys={store.Count},expires={store.Expirations.Count},avg_ttl=0")),
            ("clock_ms", store.Now));

    private static string GetRoleName(NodeStatus status) => status.Role switch
    {
        _ when status.Membership.IsEmpty => "waiting",
        NodeRole.Leader => "leader",
        NodeRole.Candidate => "candidate",
        NodeRole.PreCandidate => "precandidate",
        _ when status.IsVoter => "follower",
        _ => "learner",
    };

    /// <returns>The size in bytes; -1 if a file was deleted in the meantime.</returns>
    private static long GetDirectorySize(string directory)
    {
        try
        {
            return new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories)
                .Sum(file => file.Length);
        }
        catch (IOException)
        {
            return -1;
        }
    }

    private static string FormatSection(string name, Seq<(string Name, object Value)> fields)
    {
        var text = new StringBuilder($"# {name}\r\n");
        foreach (var (field, value) in fields) text.Append(CultureInfo.InvariantCulture, $"{field}:{value}\r\n");
        return text.ToString();
    }
}
