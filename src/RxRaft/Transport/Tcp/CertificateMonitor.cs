using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>Renews the certificates of a node, and warns before they expire.</summary>
/// <remarks>
/// It compares the contents of the files. Notifications and modification times miss changes: Kubernetes replaces a link to a parent
/// directory, and network file systems send no notifications.
/// </remarks>
internal sealed class CertificateMonitor(TcpTransportOptions options, TlsAuthenticator tls, Action<TransportEvent> report)
{
    private static readonly TimeSpan MaxWarningPeriod = TimeSpan.FromDays(30), WarningInterval = TimeSpan.FromDays(1);

    private readonly Lock gate = new();
    private PemFiles? previousRead;
    private string? reportedFileProblem;
    private (string? Text, DateTimeOffset Time) lastWarning;

    private DateTimeOffset Now => options.Platform.Clock.GetUtcNow();

    /// <summary>Starts the periodic checks. They get a thread of their own, because reading a file may block.</summary>
    public DedicatedThreadScheduler Start(Action checkConnections)
    {
        var thread = new DedicatedThreadScheduler($"raft {options.NodeId} certificates");
        thread.Repeat(options.Platform.CertificateCheckInterval, () =>
        {
            try
            {
                Check();
                checkConnections();
            }
            catch (CryptographicException failure)
            {
                report(new TransportEvent.OperationFailed("check the certificates", failure.Message));
            }
        });
        return thread;
    }

    /// <summary>Replaces the certificates for new connections. Thread-safe.</summary>
    /// <param name="next">The new certificates.</param>
    /// <param name="expected">If given, nothing happens unless these are still the current ones.</param>
    /// <exception cref="ArgumentException">The new certificates cannot be used.</exception>
    public void Renew(TlsOptions next, TlsCredentials? expected = null)
    {
        var certificate = NodeCertificate.DescribeCertificate(next.Certificate);
        if (next.FindProblems(options.Cluster, options.NodeId) is { IsEmpty: false } problems)
            throw new ArgumentException($"{string.Join("; ", problems)}. The certificate is {certificate}");
        if (NodeCertificate.FindDateProblem(next.Certificate, Now).Case is string invalid)
            throw new ArgumentException($"The certificate {invalid}");

        var renewed = new TlsCredentials(next, Now);
        lock (gate)
        {
            if (expected is not null && expected != tls.Credentials) return;

            // The peers probably get the same authorities. But a node that has never trusted its own issuer need not begin to.
            if (tls.Credentials.OwnChain.Problem.IsNone && renewed.OwnChain.Problem.Case is string untrusted)
                throw new ArgumentException($"{untrusted}. The authorities of this node must include its issuer");
            tls.Credentials = renewed;
        }

        report(new TransportEvent.CertificatesRenewed(
            certificate, string.Join(", ", next.CertificateAuthorities.Select(authority => Handshake.SanitizeForLog(authority.Subject)))));
    }

    /// <summary>Looks for changed files and for the expiry. Called periodically, from one thread.</summary>
    public void Check()
    {
        try
        {
            RenewFromFiles();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException or NotSupportedException)
        {
            if (failure.Message != reportedFileProblem)
                report(new TransportEvent.CertificateProblem(
                    $"The previous certificates stay in use until the files are corrected: {failure.Message}", PreventsConnections: false));
            reportedFileProblem = failure.Message;
        }

        WarnOfExpiry();
    }

    private void RenewFromFiles()
    {
        var current = tls.Credentials;
        if (current.Options.WatchedFiles is not { } loaded) return;

        var files = loaded.ReadAgain();
        var isBeingWritten = files != previousRead;         // a bundle that ends after one of its certificates looks complete
        previousRead = files;
        if (isBeingWritten) return;

        // Rejected files are tried again each time: a certificate from an issuer whose clock is ahead becomes valid without a change.
        if (files != loaded) Renew(files.Parse() with { WatchedFiles = files, RevocationMode = current.Options.RevocationMode }, current);
        reportedFileProblem = null;
    }

    private void WarnOfExpiry()
    {
        var (chain, now) = (tls.Credentials.OwnChain, Now);
        var invalid = chain.Certificates.Select(certificate => NodeCertificate.FindDateProblem(certificate, now)).Somes().FirstOrDefault();

        // Automatic issuers renew when a half or a third of the lifetime is left, which must not cause a warning.
        var first    = chain.FirstToExpire;
        var timeLeft = new DateTimeOffset(first.NotAfter) - now;
        if (invalid is null && (timeLeft > MaxWarningPeriod || timeLeft > (first.NotAfter - first.NotBefore) / 5)) return;

        var text = invalid is null
            ? $"The certificate {NodeCertificate.DescribeCertificate(first)} expires soon: renew it, or this node loses its connections"
            : $"The certificate {invalid}, so other nodes reject this one: renew it, or correct the clock";
        if (text == lastWarning.Text && now - lastWarning.Time < WarningInterval) return;

        lastWarning = (text, now);
        report(new TransportEvent.CertificateProblem(text, PreventsConnections: invalid is not null));
    }
}
