using System.Globalization;
using System.Net;

namespace RxRaft.Transport;

/// <summary>Converts addresses to and from text: host:port, 10.0.0.1:7000 or [fd00::1]:7000.</summary>
internal static class PeerAddress
{
    public const string Syntax = "it must be a host or an IP address, a colon and a port";

    private const int MaxHostLength = 254;          // RFC 1035, with a final dot

    /// <summary>Returns null if the text is malformed.</summary>
    public static EndPoint? Parse(string text)
    {
        if (IPEndPoint.TryParse(text, out var endPoint)) return HasPort(text) ? endPoint : null;

        var colon = text.LastIndexOf(':');
        return colon is > 0 and <= MaxHostLength && Uri.CheckHostName(text[..colon]) == UriHostNameType.Dns
            && ushort.TryParse(text[(colon + 1)..], NumberStyles.None, provider: null, out var port)
                ? new DnsEndPoint(text[..colon], port)
                : null;
    }

    public static string Format(EndPoint address) => address is DnsEndPoint name && IPAddress.TryParse(name.Host, out var ip)
        ? $"{new IPEndPoint(ip, name.Port)}"
        : $"{PrintableDnsEndPoint.FromEndPoint(address)}";

    /// <summary>Says why a transport must not announce an address, or use one that it has learned; null if it may.</summary>
    public static string? FindProblem(string text, TcpTransportOptions options) =>
        FindProblem(text, allowsAnyHost: options.Tls is not null || options.AllowPlaintext);

    /// <summary>Says why an address cannot be connected to; null if it can.</summary>
    public static string? FindProblem(string text, bool allowsAnyHost) => Parse(text) switch
    {
        null => Syntax,
        IPEndPoint { Port: 0 } or DnsEndPoint { Port: 0 } => "its port must be above 0",
        IPEndPoint ip when ip.Address.Equals(IPAddress.Any) || ip.Address.Equals(IPAddress.IPv6Any) =>
            "it must name one host, not all interfaces",
        var address => !allowsAnyHost && !TcpTransportOptions.IsLoopback(address)
            ? "without Tls it must be a loopback address, unless AllowPlaintext is true"
            : null,
    };

    /// <remarks><see cref="IPEndPoint.TryParse(string, out IPEndPoint)"/> also accepts an address without a port.</remarks>
    private static bool HasPort(string text) => text[(text.LastIndexOf(']') + 1)..].Contains(':', StringComparison.Ordinal)
        && (text[0] == '[' || text.IndexOf(':', StringComparison.Ordinal) == text.LastIndexOf(':'));
}
