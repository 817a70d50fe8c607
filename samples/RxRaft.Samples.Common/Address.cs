using System.Globalization;
using System.Linq;
using System.Net;

namespace RxRaft.Samples;

/// <summary>
/// Parses and formats addresses of nodes: <c>127.0.0.1:7001</c>, <c>[::1]:7001</c>, <c>host.example:7001</c> or
/// <c>localhost:7001</c>.
/// </summary>
internal static class Address
{
    /// <summary>The expected form of an address, for error messages.</summary>
    public const string ExpectedFormat = "host:port, like 127.0.0.1:7001";

    public static Option<EndPoint> Parse(string text)
    {
        var colon = text.LastIndexOf(':');
        if (colon < 1 || ParsePort(text[(colon + 1)..]).Case is not int port) return None;

        var host   = text[..colon];
        var isIPv6 = host.StartsWith('[') && host.EndsWith(']');
        if (host == "localhost") return new IPEndPoint(IPAddress.Loopback, port);
        if ((isIPv6 || !host.Contains(':')) && IPAddress.TryParse(isIPv6 ? host[1..^1] : host, out var address))
            return new IPEndPoint(address, port);
        return Uri.CheckHostName(host) == UriHostNameType.Dns ? new DnsEndPoint(host, port) : None;
    }

    /// <summary>Parses a node with its address, such as <c>1=127.0.0.1:7001</c>.</summary>
    public static Option<(NodeId Node, EndPoint At)> ParseNodeAddress(string text) =>
        from id in ParseNodeId(text.Split('=')[0])
        from address in text.Contains('=') ? Parse(text[(text.IndexOf('=') + 1)..]) : None
        select (id, address);

    /// <summary>Parses the number of a node, from 1.</summary>
    public static Option<NodeId> ParseNodeId(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0
            ? new NodeId(id)
            : None;

    /// <summary>Parses a port from 1 to 65535. Port 0 is not allowed, because other nodes could not connect to it.</summary>
    public static Option<int> ParsePort(string text) => CommandOptions.ParseNumber(text, 1, IPEndPoint.MaxPort);

    public static string Format(EndPoint address) => address switch
    {
        DnsEndPoint dns => $"{dns.Host}:{dns.Port}",
        _ => $"{address}",
    };

    /// <summary>Formats the addresses of a cluster, such as <c>1=127.0.0.1:7001,2=127.0.0.1:7002</c>.</summary>
    public static string FormatCluster(NodeAddresses addresses) =>
        string.Join(',', addresses.AsEnumerable().Select(node => $"{node.Key.Value}={Format(node.Value)}"));

    public static bool IsLoopback(EndPoint address) => address is IPEndPoint ip && IPAddress.IsLoopback(ip.Address);
}
