using System.Net;
using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>Converts between the addresses of .NET and those of the reducers.</summary>
internal static class HostAddresses
{
    public static HostAddress ToHostAddress(this EndPoint address) => address switch
    {
        IPEndPoint ip => new($"{ip.Address}", ip.Port, ToFamily(ip.AddressFamily), IsName: false),
        DnsEndPoint name => new(name.Host, name.Port, ToFamily(name.AddressFamily), IsName: true),
        _ => throw Unreachable.Case(address),
    };

    public static EndPoint ToEndPoint(this HostAddress address) => address.IsName
        ? PrintableDnsEndPoint.FromEndPoint(new DnsEndPoint(address.Host, address.Port, ToAddressFamily(address.Family)))
        : new IPEndPoint(IPAddress.Parse(address.Host), address.Port);

    private static IpFamily ToFamily(AddressFamily family) => family switch
    {
        AddressFamily.InterNetwork => IpFamily.V4,
        AddressFamily.InterNetworkV6 => IpFamily.V6,
        _ => IpFamily.Any,
    };

    private static AddressFamily ToAddressFamily(IpFamily family) => family switch
    {
        IpFamily.V4 => AddressFamily.InterNetwork,
        IpFamily.V6 => AddressFamily.InterNetworkV6,
        _ => AddressFamily.Unspecified,
    };
}
