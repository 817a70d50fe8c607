using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RxRaft.Transport;

namespace RxRaft.Tool;

/// <summary>What the tool shows to the server of <c>AddOperatorServer</c>.</summary>
/// <param name="Cluster">The cluster that the certificate names.</param>
internal sealed record OperatorCertificate(SslStreamCertificateContext Context, string Cluster)
{
    /// <returns>Null if neither a certificate nor a key is given.</returns>
    public static OperatorCertificate? Load(string? certificate, string? key, string? authority)
    {
        if (certificate is null && key is null) return null;
        if (certificate is null || key is null || authority is null)
            throw new ToolException(ExitCode.Usage, "Give all of --cert, --key and --ca, or RXRAFT_CERT, RXRAFT_KEY and RXRAFT_CA");

        try
        {
            var tls = TlsOptions.LoadPemFiles(certificate, key, authority);
            var owner = NodeCertificate.ReadOwners(tls.LoadedCertificate).FirstOrDefault()
                ?? throw new ToolException(ExitCode.Usage, $"{certificate} names no client: create one with rxraft certs --clients");
            var context = SslStreamCertificateContext.Create(tls.LoadedCertificate, tls.IntermediateCertificates, offline: true);
            return new(context, owner.Cluster);
        }
        catch (CryptographicException failure)
        {
            throw new ToolException(ExitCode.Usage, $"{failure.Message.TrimEnd('.')}: check --cert, --key and --ca");
        }
    }

    /// <summary>Replaces the check of the host name, because the certificate of a node names its cluster instead.</summary>
    public SslPolicyErrors CheckName(X509Certificate? server, SslPolicyErrors errors) =>
        server is X509Certificate2 node && NodeCertificate.ReadOwners(node).Any(owner => owner.IsNode && owner.Cluster == Cluster)
            ? errors & ~SslPolicyErrors.RemoteCertificateNameMismatch
            : errors | SslPolicyErrors.RemoteCertificateNameMismatch;
}
