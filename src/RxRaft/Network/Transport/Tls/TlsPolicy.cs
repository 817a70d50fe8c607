using System.Net.Security;
using System.Security.Authentication;

namespace RxRaft.Transport;

/// <summary>The allowed versions and cipher suites. They are checked after the handshake: Windows has no list per connection.</summary>
internal static class TlsPolicy
{
    /// <remarks>None offers what the system has. A list can fail as a whole if the system lacks one of its versions.</remarks>
    public static SslProtocols GetOfferedVersions(TlsVersion minimum) =>
        minimum == TlsVersion.Tls12 ? SslProtocols.None : SslProtocols.Tls13;

    /// <summary>Says why the result of a handshake is not allowed; null if it is.</summary>
    public static string? FindProblem(SslProtocols version, TlsCipherSuite suite, TlsVersion minimum)
    {
        if (version >= SslProtocols.Tls13) return null;
        if (version < SslProtocols.Tls12) return $"the version {version} is too old. Enable TLS 1.2 or 1.3 in the operating system";
        if (minimum != TlsVersion.Tls12)
            return $"TLS 1.3 is not available, but {nameof(TlsOptions.MinimumVersion)} is {minimum}. Set it to {TlsVersion.Tls12}";

        return IsAllowedInTls12(suite) ? null
            : $"the cipher suite {suite} is not allowed. Let the operating system prefer ECDHE with AES-GCM or ChaCha20-Poly1305";
    }

    /// <summary>The suites of RFC 9325, 4.2, and those with ECDHE and certificates of RFC 7905.</summary>
    private static bool IsAllowedInTls12(TlsCipherSuite suite) => suite
        is TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 or TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
        or TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384 or TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
        or TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256 or TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256;
}
