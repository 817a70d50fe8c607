using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Checks that no other node of a cluster runs.</summary>
/// <remarks>An accepted TCP connection counts as an answer. That needs no certificate, and also finds a process that is frozen.</remarks>
internal static class MemberProbe
{
    /// <summary>Probes the other members before a recovery.</summary>
    /// <returns>A warning for each member that could not be shown to be stopped.</returns>
    /// <exception cref="RecoveryRefusedException">A node answers, or an address is invalid.</exception>
    public static Task<Seq<string>> RequireSilenceAsync(StoppedStorage own, RecoveryOptions options, CancellationToken cancellationToken)
    {
        var configuration = own.Log.Configuration;

        // Without a leader, the new address of a member that has moved does not get into the log.
        var announced = (own.State.Metadata?.Peers ?? [])
            .Filter((node, info) => configuration.MemberSet.Contains(node) && info.Address is not null).Select(info => info.Address!);
        var targets = GetTargets(options.Addresses, configuration.Metadata.Addresses, announced).Where(target => target.Node != own.Node);
        return RequireSilenceAsync(
            configuration.MemberSet.Remove(own.Node), [.. targets], options,
            "if the quorum is really lost, first stop all nodes, also those with empty directories", cancellationToken);
    }

    /// <summary>Probes all members of a backup before it is restored. The node with the new one's id may still run, too.</summary>
    /// <inheritdoc cref="RequireSilenceAsync(StoppedStorage, RecoveryOptions, CancellationToken)"/>
    public static Task<Seq<string>> RequireSilenceAsync(BackupContents backup, RestoreOptions options, CancellationToken cancellationToken)
    {
        var old = options.IsCloneOf(backup) ? ClusterConfiguration.Empty : backup.Log.Configuration;     // a clone runs beside it
        return RequireSilenceAsync(
            old.MemberSet, [.. GetTargets(options.Addresses, old.Metadata.Addresses)], options,
            "first stop all nodes, also those with empty directories. For a clone beside a running cluster, give it another name with "
            + "--cluster. If only a proxy answers there, add --no-probe", cancellationToken);
    }

    private static IEnumerable<(NodeId Node, string Address)> GetTargets(
        IReadOnlyDictionary<ulong, string> given, params Map<Ascending<NodeId>, NodeId, string>[] known) =>
        given.Select(target => (new NodeId(target.Key), target.Value))
            .Concat(known.SelectMany(addresses => addresses.AsEnumerable())).Distinct();

    private static async Task<Seq<string>> RequireSilenceAsync(
        NodeIds members, (NodeId Node, string Address)[] targets, ProbeOptions options, string advice,
        CancellationToken cancellationToken)
    {
        var warnings = await Task.WhenAll(
            targets.Select(target => ProbeAsync(target.Node, target.Address, options, advice, cancellationToken))).ConfigureAwait(false);
        return toSeq(members).Filter(node => !targets.Any(target => target.Node == node))
            .Map(node => $"{node} was not probed, because its address is unknown: make sure that it does not run")
            .ConcatStrict(toSeq(warnings.OfType<string>()));
    }

    private static async Task<string?> ProbeAsync(
        NodeId node, string address, ProbeOptions options, string advice, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate($"tcp://{address}", UriKind.Absolute, out var uri) || uri is not { Port: > 0, PathAndQuery: "/" })
            throw new RecoveryRefusedException($"The address of {node} is '{address}': it must be a host, a colon and a port");

        try
        {
            EndPoint target = IPAddress.TryParse(uri.IdnHost, out var ip)
                ? new IPEndPoint(ip, uri.Port)
                : new DnsEndPoint(uri.IdnHost, uri.Port);
            using var socket = await options.Network
                .ConnectOnceAsync<ISocket>(target, options.ProbeTimeout, dialed => dialed.Succeed(dialed.Socket), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (ConnectFailedException failed)
        {
            // A name may also have addresses without a route. But the node may run behind one that does not answer.
            var isStopped = failed.Failures.Any(failure => failure.Error == ConnectError.Refused)
                && !failed.Failures.Any(failure => failure.Error == ConnectError.TimedOut);
            return isStopped ? null
                : $"{node} cannot be reached at {address}, which may be a fault of the network: make sure that it does not run "
                  + $"({failed.Message})";
        }

        throw new RecoveryRefusedException($"{node} answers at {address}: {advice}");
    }
}
