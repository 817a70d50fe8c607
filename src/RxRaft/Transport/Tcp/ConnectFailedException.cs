using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>The steps that lead to a connection, in their order.</summary>
internal enum ConnectStep { Lookup, Tcp, Tls, Hello }

/// <summary>The failure of one lookup, or of the connection to one IP address.</summary>
/// <param name="Step">The step that has failed.</param>
/// <param name="Target">The IP address; for a lookup, the name with the family of addresses.</param>
/// <param name="Cause">A <see cref="TimeoutException"/> if the step got no answer.</param>
internal sealed record ConnectFailure(ConnectStep Step, EndPoint Target, Exception Cause)
{
    public bool IsRefusal => Cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    /// <param name="namesTarget">False if the reader already knows the IP address.</param>
    public string Describe(bool namesTarget)
    {
        var step = Step switch
        {
            ConnectStep.Lookup => $"Lookup of the {(Target.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6" : "IPv4")} addresses",
            ConnectStep.Tcp => "TCP handshake",
            ConnectStep.Tls => "TLS handshake",
            _ => "RxRaft handshake",
        };
        return namesTarget && Target is IPEndPoint ? $"{step} with {Target}: {Cause.Message}" : $"{step}: {Cause.Message}";
    }
}

/// <summary>No address of a host has led to a connection. The message names each address, and the step that has failed there.</summary>
internal sealed class ConnectFailedException(EndPoint address, IEnumerable<ConnectFailure> failures) : IOException
{
    /// <summary>At least one; first the one that got furthest. Sorted, so that equal failures give equal messages.</summary>
    public IReadOnlyList<ConnectFailure> Failures { get; } =
        [.. failures.OrderByDescending(failure => failure.Step).ThenBy(failure => $"{failure.Target}", StringComparer.Ordinal)];

    public override string Message => string.Join("; ", Failures.Select(failure => failure.Describe(namesTarget: address is DnsEndPoint)));
}
