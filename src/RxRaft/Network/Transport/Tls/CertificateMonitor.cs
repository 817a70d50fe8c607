using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>Renews the certificates of a node or a remote client, and warns before they expire.</summary>
/// <remarks>
/// It compares the contents of the files. Notifications and modification times miss changes: Kubernetes replaces a link to a parent
/// directory, and network file systems send no notifications.
/// </remarks>
/// <param name="findProblems">Says why the owner cannot use certificates, apart from their dates and their trust.</param>
internal sealed class CertificateMonitor(
    TimeProvider clock, TlsAuthenticator tls, Func<TlsOptions, Seq<string>> findProblems, Action<TransportEvent> report)
{
    private static readonly TimeSpan MaxWarningPeriod = TimeSpan.FromDays(30), WarningInterval = TimeSpan.FromDays(1);

    private readonly Lock gate = new();
    private PemFiles? previousRead;
    private string? reportedFileProblem;
    private (string? Text, DateTimeOffset Time) lastWarning;

    /// <summary>Called with the message of an alarm, or with None if it is not active. On any thread, also without a change.</summary>
    public Action<AlarmKind, Option<string>>? SetAlarm { get; init; }

    private DateTimeOffset Now => clock.GetUtcNow();

    /// <summary>Replaces the certificates for new connections. Thread-safe.</summary>
    /// <exception cref="ArgumentException">The new certificates cannot be used. The alarm lasts until a renewal succeeds.</exception>
    public void Renew(TlsOptions next)
    {
        try
        {
            Replace(next.LoadOrThrow(), expected: null);
        }
        catch (ArgumentException failure)
        {
            SetAlarm?.Invoke(AlarmKind.CertificateRefused, $"The previous certificates stay in use: {failure.Message}");
            throw;
        }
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
            SetFileProblem($"The previous certificates stay in use. Correct the files before the next restart: {failure.Message}");
        }

        WarnOfExpiry();
    }

    /// <param name="expected">If given, nothing happens unless these are still the current certificates.</param>
    private void Replace(TlsOptions next, TlsCredentials? expected)
    {
        var certificate = NodeCertificate.DescribeCertificate(next.LoadedCertificate);
        if (string.Join("; ", findProblems(next)) is not "" and var problems)
            throw new ArgumentException(
                problems.Contains(certificate, StringComparison.Ordinal) ? problems : $"{problems}. The certificate is {certificate}");
        if (NodeCertificate.FindDateProblem(next.LoadedCertificate, Now).Case is string invalid)
            throw new ArgumentException($"The certificate {invalid}");

        var renewed = new TlsCredentials(next, Now);
        lock (gate)
        {
            if (expected is not null && expected != tls.Credentials) return;

            // The peers probably get the same authorities. But a node that has never trusted its own issuer need not begin to.
            if (tls.Credentials.OwnChain.Problem.IsNone && renewed.OwnChain.Problem.Case is string untrusted)
                throw new ArgumentException($"{untrusted}. The trusted authorities must include its issuer");
            tls.Credentials = renewed;
        }

        SetAlarm?.Invoke(AlarmKind.CertificateRefused, None);
        report(new TransportEvent.CertificatesRenewed(
            certificate, string.Join(", ", next.CertificateAuthorities.Select(authority => Handshake.SanitizeForLog(authority.Subject)))));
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
        if (files != loaded) Replace(current.Options.WithFiles(files), current);
        SetFileProblem(null);
    }

    private void SetFileProblem(string? problem)
    {
        if (problem == reportedFileProblem) return;

        reportedFileProblem = problem;
        SetAlarm?.Invoke(AlarmKind.CertificateRefused, Optional(problem));
        if (problem is not null) report(new TransportEvent.CertificateProblem(problem, PreventsConnections: false));
    }

    private void WarnOfExpiry()
    {
        var (chain, now) = (tls.Credentials.OwnChain, Now);
        var invalid = chain.Certificates.Select(certificate => NodeCertificate.FindDateProblem(certificate, now)).Somes().FirstOrDefault();

        // Automatic issuers renew when a half or a third of the lifetime is left, which must not cause a warning.
        var first    = chain.FirstToExpire;
        var timeLeft = new DateTimeOffset(first.NotAfter) - now;
        var expiresSoon = timeLeft <= MaxWarningPeriod && timeLeft <= (first.NotAfter - first.NotBefore) / 5;
        var text = invalid is not null ? $"The certificate {invalid}, so the nodes reject it: renew it, or correct the clock"
            : expiresSoon ? $"The certificate {NodeCertificate.DescribeCertificate(first)} expires soon: renew it, or its connections end"
            : null;
        SetAlarm?.Invoke(AlarmKind.CertificateExpiring, Optional(text));
        if (text is null || (text == lastWarning.Text && now - lastWarning.Time < WarningInterval)) return;

        lastWarning = (text, now);
        report(new TransportEvent.CertificateProblem(text, PreventsConnections: invalid is not null));
    }
}
