using System.Net;

namespace RxRaft.Transport;

/// <summary>A DNS endpoint with the text host:port, for example kv-1.kv:7000.</summary>
/// <remarks>
/// The text of a <see cref="DnsEndPoint"/> begins with the address family, as in Unspecified/kv-1.kv:7000. Error messages of
/// .NET contain the text of the endpoint.
/// </remarks>
internal sealed class PrintableDnsEndPoint : DnsEndPoint
{
    private PrintableDnsEndPoint(DnsEndPoint endPoint) : base(endPoint.Host, endPoint.Port, endPoint.AddressFamily) { }

    /// <summary>Converts a DNS endpoint, and returns other endpoints unchanged. The result is equal to the argument.</summary>
    public static EndPoint FromEndPoint(EndPoint address) => address is DnsEndPoint dns ? new PrintableDnsEndPoint(dns) : address;

    /// <inheritdoc/>
    public override string ToString() => $"{Host}:{Port}";
}
