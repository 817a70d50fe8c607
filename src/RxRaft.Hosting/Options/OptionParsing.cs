using System.Globalization;
using System.Net;

namespace RxRaft.Hosting;

/// <summary>Parses node ids and addresses of the configuration.</summary>
internal static class OptionParsing
{
    /// <summary>Derives a node id from the number at the end of a host name, plus 1: kv-0 is S1.</summary>
    /// <param name="hostName">Everything after the first dot is ignored.</param>
    public static Validation<string, NodeId> ParseIdFromHostName(string hostName)
    {
        var label  = hostName.Split('.')[0];
        var digits = label[(label.LastIndexOf('-') + 1)..];
        return digits.Length < label.Length && ParseNumber(digits).Case is ulong ordinal && ordinal < ulong.MaxValue
            ? Success<string, NodeId>(new(ordinal + 1))
            : Fail<string, NodeId>($"{nameof(RaftOptions.IdFromHostName)} is set, but the host name '{hostName}' does not end "
                + "in a hyphen and a number, as in kv-0");
    }

    /// <summary>Parses a key of <see cref="RaftOptions.Peers"/>.</summary>
    public static Validation<string, NodeId> ParseId(string key) =>
        ParseNumber(key).Case is ulong id
            ? Success<string, NodeId>(new(id))
            : Fail<string, NodeId>($"{nameof(RaftOptions.Peers)} has an address for '{key}': the id of a node must be a number");

    /// <summary>Parses the address of a peer: host:port, 10.0.0.1:7000 or [fd00::1]:7000.</summary>
    /// <param name="option">Name of the option, for the error message.</param>
    public static Validation<string, EndPoint> ParseAddress(string option, string text) => PeerAddress.Parse(text) is { } address
        ? Success<string, EndPoint>(address)
        : Fail<string, EndPoint>($"{option} is '{text}': {PeerAddress.Syntax}");

    /// <summary>Parses the address where this node listens: 0.0.0.0:7000 or [::]:7000.</summary>
    public static Validation<string, IPEndPoint> ParseListenEndPoint(string text) =>
        PeerAddress.Parse(text) is IPEndPoint endPoint
            ? Success<string, IPEndPoint>(endPoint)
            : Fail<string, IPEndPoint>($"{nameof(RaftOptions.Listen)} is '{text}': it must be an IP address, "
                + "a colon and a port, such as 0.0.0.0:7000");

    private static Option<ulong> ParseNumber(string digits) =>
        ulong.TryParse(digits, NumberStyles.None, provider: null, out var number) ? number : None;
}
