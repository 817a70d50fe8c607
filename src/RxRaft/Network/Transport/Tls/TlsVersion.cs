namespace RxRaft.Transport;

/// <summary>A version of TLS, for <see cref="TlsOptions.MinimumVersion"/>.</summary>
public enum TlsVersion
{
    /// <summary>TLS 1.2, only with forward secrecy and authenticated encryption: ECDHE, with AES-GCM or ChaCha20-Poly1305.</summary>
    Tls12,

    /// <summary>TLS 1.3. .NET does not have it on Windows 10, on Windows Server 2019, or for a server on macOS.</summary>
    Tls13,
}
