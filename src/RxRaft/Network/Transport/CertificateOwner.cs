using System.Linq;

namespace RxRaft.Transport;

/// <summary>A node or a remote client, as a subject alternative name gives it. The texts are in lower case.</summary>
/// <param name="Name">That of the client, or such as <c>node 2</c>. No client can have a name with a space.</param>
internal sealed record CertificateOwner(string Cluster, string Name, bool IsNode)
{
    /// <summary>With its prefix, the name fits into one label of a DNS name.</summary>
    public const string NameRule = "use 1 to 56 of the characters a-z, 0-9 and '-'";

    public static bool IsValidName(string name) =>
        name.Length is > 0 and <= 56 && name.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');

    /// <returns>Null if it is not one of our names.</returns>
    public static CertificateOwner? Parse(string alternativeName) => alternativeName.ToLowerInvariant().Split('/') switch
    {
        ["rxraft:", "", var cluster, var id] => Create(cluster, "node", id),
        ["rxraft:", "", var cluster, "client", var name] => Create(cluster, "client", name),
        [var host] when host.Split('.') is [var first, .. var cluster, "rxraft"] && first.Split('-', 2) is [var kind, var name] =>
            Create(string.Join('.', cluster), kind, name),
        _ => null,
    };

    private static CertificateOwner? Create(string cluster, string kind, string name) => kind switch
    {
        "node" when IsValidName(name) && name.All(char.IsAsciiDigit) => new(cluster, $"node {name}", IsNode: true),
        "client" when IsValidName(name) => new(cluster, name, IsNode: false),
        _ => null,
    };
}
