using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Checks that no other node of a cluster runs.</summary>
/// <remarks>An accepted TCP connection counts as an answer. That needs no certificate, and also finds a process that is frozen.</remarks>
internal static class MemberProbe
{
    /// <returns>A warning for each member that could not be shown to be stopped.</returns>
    /// <exception cref="RecoveryRefusedException">A node answers, or an address is invalid.</exception>
    public static async Task<Seq<string>> RequireSilenceAsync(
        StoppedStorage own, RecoveryOptions options, CancellationToken cancellationToken)
    {
        var configuration = own.Log.Configuration;

        // Without a leader, the new address of a member that has moved does not get into the log.
        var announced = (own.State.Metadata?.Peers ?? [])
            .Filter((node, info) => configuration.MemberSet.Contains(node) && info.Address is not null);
        var targets = options.Addresses.Select(given => (Node: new NodeId(given.Key), Address: given.Value))
            .Concat(configuration.Metadata.Addresses.AsEnumerable().Select(known => (Node: known.Key, Address: known.Value)))
            .Concat(announced.AsEnumerable().Select(peer => (Node: peer.Key, Address: peer.Value.Address!)))
            .Where(target => target.Node != own.Node).Distinct().ToArray();
        var warnings = await Task.WhenAll(
            targets.Select(target => ProbeAsync(target.Node, target.Address, options, cancellationToken)))
            .ConfigureAwait(false);

        return toSeq(configuration.Members).Filter(node => node != own.Node && !targets.Any(target => target.Node == node))
            .Map(node => $"{node} was not probed, because its address is unknown: make sure that it does not run")
            .Concat(warnings.OfType<string>()).Strict();
    }

    private static async Task<string?> ProbeAsync(
        NodeId node, string address, RecoveryOptions options, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate($"tcp://{address}", UriKind.Absolute, out var uri) || uri is not { Port: > 0, PathAndQuery: "/" })
            throw new RecoveryRefusedException($"The address of {node} is '{address}': it must be a host, a colon and a port");

        try
        {
            EndPoint target = IPAddress.TryParse(uri.IdnHost, out var ip)
                ? new IPEndPoint(ip, uri.Port)
                : new DnsEndPoint(uri.IdnHost, uri.Port);
            using var socket = await Dialer.ConnectOnceAsync(
                target, options.Platform, options.ProbeTimeout, (connected, _) => Task.FromResult(connected), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (ConnectFailedException failed)
        {
            // A name may also have addresses without a route. But the node may run behind one that does not answer.
            var isStopped = failed.Failures.Any(failure => failure.IsRefusal)
                && !failed.Failures.Any(failure => failure.Cause is TimeoutException);
            return isStopped ? null
                : $"{node} cannot be reached at {address}, which may be a fault of the network: make sure that it does not run "
                  + $"({failed.Message})";
        }

        throw new RecoveryRefusedException(
            $"{node} answers at {address}: if the quorum is really lost, first stop all nodes, also those with empty directories");
    }
}
