using System.Linq;
using System.Net;

namespace RxRaft.Samples;

/// <summary>Parses the options that the nodes of all samples have in common.</summary>
internal static class NodeOptionParser
{
    private const int MinElectionTimeout = 15;          // milliseconds; allows a few heartbeats of some milliseconds
    private const int MaxElectionTimeout = 60_000;

    /// <summary>The options for TLS. A node needs all of them or none.</summary>
    public static readonly Seq<Cli.Option<string>> TlsOptions = Seq(
        CreateFileOption("--tls-cert", "For TLS: the PEM certificate of this node, with the name rxraft://<cluster name>/<id>."),
        CreateFileOption("--tls-key", "The private key of that certificate."),
        CreateFileOption("--tls-ca", "The certificate of the authority of the cluster."));

    public static Either<string, NodeId> ParseId(string text) =>
        Address.ParseNodeId(text).ToEither($"--id must be a whole number from 1 to {ulong.MaxValue}, not '{text}'");

    public static Either<string, ClusterName> ParseClusterName(string text)
    {
        try
        {
            return new ClusterName(text);
        }
        catch (ArgumentException exception)
        {
            return $"--name: {exception.Message.Split(" (Parameter")[0]}";
        }
    }

    /// <summary>Parses the local address of a node.</summary>
    /// <param name="option">The name of the option.</param>
    public static Either<string, IPEndPoint> ParseListenAddress(string option, string text) =>
        Address.Parse(text).Case is IPEndPoint address
            ? address
            : $"{option} must be an address of this host and a port, like 127.0.0.1:7001, not '{text}'";

    /// <summary>Returns the default of the local address: the node's address in the list of the cluster.</summary>
    /// <param name="option">The option for the local address. It is needed if the list has a host name.</param>
    /// <param name="list">The option with the list.</param>
    /// <param name="own">The node's address in the list.</param>
    public static Either<string, IPEndPoint> GetDefaultListenAddress(string option, string list, EndPoint own) =>
        own is IPEndPoint address
            ? address
            : $"{option} is needed, because {list} has the host name '{Address.Format(own)}' for this node";

    /// <summary>Parses the range of the election timeout.</summary>
    /// <param name="text">Two numbers of milliseconds, the smaller first, such as <c>150-300</c>.</param>
    /// <param name="electing">Creates settings with a minimum and a maximum election timeout.</param>
    public static Either<string, ProtocolOptions> ParseElectionTimeout(string text, Func<TimeSpan, TimeSpan, ProtocolOptions> electing) =>
        text.Split('-') is [var first, var second]
        && ParseMilliseconds(first).Case is int minimum && ParseMilliseconds(second).Case is int maximum && minimum < maximum
            ? electing(TimeSpan.FromMilliseconds(minimum), TimeSpan.FromMilliseconds(maximum))
            : $"--election-ms must be two numbers from {MinElectionTimeout} to {MaxElectionTimeout}, the smaller first, "
              + $"like 150-300, not '{text}'";

    /// <summary>Returns the files for TLS; none if no option for TLS is given.</summary>
    public static Either<string, Option<TlsFiles>> ReadTlsFiles(Cli.ParseResult input)
    {
        var given   = TlsOptions.Filter(option => input.Has(option)).Strict();
        var missing = TlsOptions.Filter(option => !input.Has(option)).Map(option => option.Name).Strict();
        var files   = given.Map(option => input.GetRequiredValue(option)).Strict();

        if (given.IsEmpty) return Option<TlsFiles>.None;
        if (!missing.IsEmpty) return $"{given[0].Name} '{files[0]}' needs {string.Join(" and ", missing)} too";
        return Some(new TlsFiles(files[0], files[1], files[2]));
    }

    /// <summary>Parses the addresses of nodes, such as <c>1=127.0.0.1:7001,2=127.0.0.1:7002</c>.</summary>
    /// <param name="option">The name of the option.</param>
    public static Either<string, NodeAddresses> ParseAddresses(string option, string text)
    {
        var addresses = new NodeAddresses();
        foreach (var item in text.Split(','))
        {
            if (Address.ParseNodeAddress(item).Case is not (NodeId node, EndPoint address))
                return $"{option} must be id=host:port,id=host:port and so on; '{item}' is not id={Address.ExpectedFormat}";
            if (addresses.ContainsKey(node)) return $"{option} has node {node.Value} twice: '{text}'";
            if (addresses.ContainsValue(address)) return $"{option} has {Address.Format(address)} twice: '{text}'";
            addresses.Add(node, address);
        }

        return addresses;
    }

    /// <summary>
    /// Checks that plain text stays on this host: on a network, an attacker could read and change it.
    /// </summary>
    /// <returns>The problem in one line, if an address is not a loopback address.</returns>
    public static Option<string> FindUnprotectedAddress(IPEndPoint listen, NodeAddresses cluster)
    {
        const string Solution = "use TLS (--tls-cert, --tls-key and --tls-ca), or --allow-plaintext";
        if (!Address.IsLoopback(listen)) return $"{listen} is not a loopback address: {Solution}";
        return cluster.AsEnumerable().Where(node => !Address.IsLoopback(node.Value)).Select(node => Some(
                $"--cluster has '{Address.Format(node.Value)}' for node {node.Key.Value}, "
                + $"which is not a loopback address: {Solution}"))
            .FirstOrDefault();
    }

    private static Cli.Option<string> CreateFileOption(string name, string description) =>
        new(name) { HelpName = "file", Description = description };

    private static Option<int> ParseMilliseconds(string text) =>
        CommandOptions.ParseNumber(text, MinElectionTimeout, MaxElectionTimeout);
}

/// <summary>The PEM files for TLS.</summary>
/// <param name="Certificate">The certificate of the node.</param>
/// <param name="Key">The private key of the node.</param>
/// <param name="Authority">The certificates of the authorities that issue the certificates of the cluster.</param>
internal sealed record TlsFiles(string Certificate, string Key, string Authority);
