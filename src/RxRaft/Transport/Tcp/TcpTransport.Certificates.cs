using System.Security.Cryptography;

namespace RxRaft.Transport;

public sealed partial class TcpTransport
{
    private CertificateMonitor? certificates;
    private DedicatedThreadScheduler? certificateThread;                // separate, because reading a file may block

    /// <summary>When the certificate of this node or one of its issuers expires, whichever is first. Null without TLS.</summary>
    public DateTimeOffset? CertificateExpiry => tls?.Credentials.OwnChain.FirstToExpire.NotAfter.ToUniversalTime();

    /// <summary>Replaces the certificate of this node and the authorities that it trusts. May be called from any thread.</summary>
    /// <remarks>
    /// Within a second, the node opens a new connection to each peer. The old one stays in use until the peer has accepted the new
    /// one. Connections with peers that are no longer trusted end. For files, use <see cref="TlsOptions.WatchPemFiles"/> instead.
    /// </remarks>
    /// <param name="tlsOptions">The new certificates. Do not dispose of these or the previous ones while the transport runs.</param>
    /// <exception cref="ArgumentException">
    /// The certificate has no private key, does not name this node, is not valid now, or is not trusted by the given authorities
    /// although the previous one was. Nothing has changed.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transport runs without TLS.</exception>
    public void UpdateTls(TlsOptions tlsOptions)
    {
        ArgumentNullException.ThrowIfNull(tlsOptions);
        if (certificates is null)
            throw new InvalidOperationException($"The transport runs without TLS: set {nameof(options.Tls)} when you start it");
        certificates.Renew(tlsOptions);
    }

    private void StartCertificateChecks()
    {
        if (tls is null) return;

        certificates      = new(options, tls, monitor.Publish);
        certificateThread = new($"raft {options.NodeId} certificates");
        certificateThread.Repeat(options.Platform.CertificateCheckInterval, () =>
        {
            try
            {
                certificates.Check();
                listener.CheckCertificates();
                foreach (var peer in peers.All) peer.CheckCertificates();
            }
            catch (CryptographicException failure)
            {
                monitor.Report(new TransportEvent.OperationFailed("check the certificates", failure.Message));
            }
        });
    }
}
