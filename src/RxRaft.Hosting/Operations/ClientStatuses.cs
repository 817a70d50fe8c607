using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Creates <see cref="ClusterStatus.Clients"/>. The list is bounded, because clients choose what they report.</summary>
internal static class ClientStatuses
{
    private const int MaxCount = 32;
    private const string Any = "*";

    /// <summary>Describes the clients of one node.</summary>
    public static IReadOnlyList<ClientStatus> Describe(ClientAdmission clients) => Limit(
        from pair in clients.CountVersions()
        from machine in GetStateMachines(pair.Key)
        let client = pair.Key with { MinFeatureLevel = machine.MinFeatureLevel, MaxFeatureLevel = machine.MaxFeatureLevel }
        select new ClientStatus
        {
            Application = client.Application,
            ApplicationVersion = client.ApplicationVersion,
            Version = client.LibraryVersion,
            MinFeatureLevel = client.MinFeatureLevel,
            MaxFeatureLevel = client.MaxFeatureLevel,
            Count = pair.Value,
            StateMachine = machine.Name == StateMachineLevel.Main ? null : machine.Name,
            Problem = clients.FindRejection(machine.Name, client)?.Reason,
        });

    /// <summary>Combines the clients of all nodes. A sum would count each client once for each node.</summary>
    public static IReadOnlyList<ClientStatus> Combine(IEnumerable<ClientStatus> ofAllNodes) => Limit(
        from client in ofAllNodes
        group client by client with { Count = 0, Problem = null } into same
        select same.Key with { Count = same.Max(client => client.Count), Problem = FindProblem(same) });

    private static IEnumerable<StateMachineSupport> GetStateMachines(ClientVersion client) =>
        client is { MaxFeatureLevel: 0, StateMachines: not [] }
            ? client.StateMachines
            : client.StateMachines.Prepend(new(StateMachineLevel.Main, client.MinFeatureLevel, client.MaxFeatureLevel));

    /// <remarks>The oldest clients stay visible, because they decide whether the feature level may rise.</remarks>
    private static List<ClientStatus> Limit(IEnumerable<ClientStatus> clients)
    {
        var sorted = clients.OrderBy(client => client.Application == Any).ThenBy(client => client.MaxFeatureLevel)
            .ThenBy(client => client.Application, StringComparer.Ordinal)
            .ThenBy(client => client.ApplicationVersion, StringComparer.Ordinal)
            .ThenBy(client => client.Version, StringComparer.Ordinal).ThenBy(client => client.MinFeatureLevel)
            .ThenBy(client => client.StateMachine, StringComparer.Ordinal).ToList();
        if (sorted.Count <= MaxCount) return sorted;

        var rest = sorted[(MaxCount - 1)..];
        var combined = new ClientStatus
        {
            Application = Any,
            ApplicationVersion = Any,
            Version = Any,
            MinFeatureLevel = rest.Min(client => client.MinFeatureLevel),
            MaxFeatureLevel = rest.Min(client => client.MaxFeatureLevel),
            Count = rest.Sum(client => client.Count),
        };
        return [.. sorted[..(MaxCount - 1)], combined with { Problem = FindProblem(rest) }];
    }

    private static string? FindProblem(IEnumerable<ClientStatus> clients) =>
        clients.Select(client => client.Problem).FirstOrDefault(problem => problem is not null);
}
