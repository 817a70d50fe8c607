using System.Collections.Generic;
using System.Formats.Asn1;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>Finds out to which node a certificate belongs: one of its subject alternative names identifies the node.</summary>
internal static class NodeCertificate
{
    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);     // RFC 5280, 4.2.1.6
    private static readonly Asn1Tag DnsTag = new(TagClass.ContextSpecific, 2);

    /// <summary>Returns the URI that identifies a node.</summary>
    public static string GetUriName(ClusterName cluster, NodeId node) => TextFormat.Invariant($"rxraft://{cluster}/{node.Value}");

    /// <summary>Returns the DNS name that identifies a node.</summary>
    public static string GetDnsName(ClusterName cluster, NodeId node) => TextFormat.Invariant($"node-{node.Value}.{cluster}.rxraft");

    /// <summary>Returns the URI that identifies a remote client.</summary>
    public static string GetClientUriName(ClusterName cluster, string client) => $"rxraft://{cluster}/client/{client}";

    /// <summary>Creates the extension with URIs. <see cref="Uri"/> would reject or rewrite some names of clusters.</summary>
    public static X509SubjectAlternativeNameExtension CreateAlternativeNames(params IEnumerable<string> uris)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
            foreach (var uri in uris) writer.WriteCharacterString(UniversalTagNumber.IA5String, uri, UriTag);
        return new(writer.Encode());
    }

    /// <summary>Whether a certificate belongs to the given node. Ignores case, as host names do, also in the name of the cluster.</summary>
    public static bool IsForNode(X509Certificate2 certificate, ClusterName cluster, NodeId node)
    {
        var (uri, dns) = (GetUriName(cluster, node), GetDnsName(cluster, node));
        return ReadAlternativeNames(certificate).Exists(name =>
            string.Equals(name, uri, StringComparison.OrdinalIgnoreCase)
            || string.Equals(name, dns, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Says why a certificate does not belong to the given node; null if it does.</summary>
    public static string? FindNodeProblem(X509Certificate2 certificate, ClusterName cluster, NodeId node) =>
        IsForNode(certificate, cluster, node) ? null
        : $"The certificate names {DescribeNames(certificate)}; expected {node} of cluster {cluster}. "
            + $"It is {DescribeCertificate(certificate)}";

    /// <summary>Returns the first node or client of a cluster that a certificate names; null if there is none.</summary>
    public static CertificateOwner? FindOwner(X509Certificate2 certificate, ClusterName cluster) =>
        ReadOwners(certificate).FirstOrDefault(owner => owner.Cluster.Equals(cluster.Name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the nodes and clients that a certificate names, of any cluster.</summary>
    public static IEnumerable<CertificateOwner> ReadOwners(X509Certificate2 certificate) =>
        ReadAlternativeNames(certificate).AsEnumerable().Select(CertificateOwner.Parse).OfType<CertificateOwner>();

    /// <summary>Says why a remote client cannot use a certificate; null if it names a client or a node of the cluster.</summary>
    public static string? FindClientProblem(X509Certificate2 certificate, ClusterName cluster) =>
        FindOwner(certificate, cluster) is not null ? null
        : $"The certificate names {DescribeNames(certificate)}; a client needs {GetClientUriName(cluster, "NAME")}, "
            + $"client-NAME.{cluster}.rxraft or the name of a node. It is {DescribeCertificate(certificate)}";

    /// <summary>Lists the URIs and DNS names of a certificate, for error messages.</summary>
    public static string DescribeNames(X509Certificate2 certificate) =>
        ReadAlternativeNames(certificate) is { IsEmpty: false } names ? Handshake.SanitizeForLog(string.Join(' ', names)) : "no node";

    /// <summary>Describes a certificate by its subject, issuer and validity, for error messages.</summary>
    public static string DescribeCertificate(X509Certificate2 certificate)
    {
        var (subject, issuer) = (Handshake.SanitizeForLog(certificate.Subject), Handshake.SanitizeForLog(certificate.Issuer));
        if (subject.Length == 0) subject = DescribeNames(certificate);      // optional if there are alternative names
        var (from, to) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        return TextFormat.Invariant($"{subject} (issuer {issuer}, valid from {from:u} to {to:u})");
    }

    /// <summary>Describes a certificate if it has expired or is not valid yet.</summary>
    public static Option<string> FindDateProblem(X509Certificate2 certificate, DateTimeOffset now) =>
        now > certificate.NotAfter ? $"{DescribeCertificate(certificate)} has expired"
        : now < certificate.NotBefore ? $"{DescribeCertificate(certificate)} is not valid yet"
        : None;

    private static Seq<string> ReadAlternativeNames(X509Certificate2 certificate) =>
        toSeq(certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
            .Bind(extension => ParseAlternativeNames(extension.RawData)).Strict();

    private static Seq<string> ParseAlternativeNames(ReadOnlyMemory<byte> encoded)
    {
        try
        {
            var names  = Seq<string>();
            var reader = new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence();
            while (reader.HasData)
            {
                var tag = reader.PeekTag();
                if (tag == UriTag || tag == DnsTag)
                    names = names.Add(reader.ReadCharacterString(UniversalTagNumber.IA5String, tag));
                else
                    reader.ReadEncodedValue();
            }

            return names;
        }
        catch (Exception failure) when (failure is AsnContentException or CryptographicException)
        {
            return [];                                  // a certificate without names is rejected
        }
    }
}
