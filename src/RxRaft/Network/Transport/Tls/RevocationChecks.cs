using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Finds out whether the certificates of open connections have been revoked since their handshakes. Thread-safe.</summary>
/// <remarks>
/// A check may wait for the network, so it runs in the background, and one at a time. Only a revocation counts: if a list that cannot be
/// fetched ended connections, an outage of the authority would stop a healthy cluster.
/// </remarks>
/// <param name="createPolicy">Returns the rules of a handshake at a given time.</param>
internal sealed class RevocationChecks(Func<DateTimeOffset, X509ChainPolicy> createPolicy)
{
    /// <summary>How long all connections with the same certificate share one result.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Dictionary<string, Task<Option<string>>> round = [];
    private DateTimeOffset roundStart;
    private Task latest = Task.CompletedTask;

    /// <returns>Why the certificate is no longer accepted; None if it is not known to be revoked.</returns>
    public Task<Option<string>> CheckAsync(VerifiedChain chain, DateTimeOffset now)
    {
        var key = chain.Certificates[0].GetCertHashString(HashAlgorithmName.SHA256);
        lock (gate)
        {
            if ((now - roundStart).Duration() >= Interval)
            {
                round.Clear();
                roundStart = now;
            }

            if (round.TryGetValue(key, out var shared)) return shared;

            var check = latest.ContinueWith(_ => FindRevocation(chain, now), TaskScheduler.Default);
            latest = check;
            return round[key] = check;
        }
    }

    private Option<string> FindRevocation(VerifiedChain known, DateTimeOffset now)
    {
        try
        {
            using var chain = new X509Chain { ChainPolicy = createPolicy(now) };
            chain.ChainPolicy.ExtraStore.AddRange(known.Certificates);
            chain.Build(known.Certificates[0]);
            var isRevoked = chain.ChainStatus.Any(status => status.Status.HasFlag(X509ChainStatusFlags.Revoked));
            return isRevoked ? VerifiedChain.Create(known.Certificates[0], chain, isTrusted: false).Problem : None;
        }
        catch (CryptographicException)
        {
            return None;        // the next round tries again
        }
    }
}
