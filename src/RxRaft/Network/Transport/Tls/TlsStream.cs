using System.IO;
using System.Net.Security;

namespace RxRaft.Transport;

/// <summary>A TLS connection that remembers the certificates of its handshake.</summary>
internal sealed class TlsStream(Stream networkStream, TlsCredentials credentials) : SslStream(networkStream, leaveInnerStreamOpen: false)
{
    /// <summary>The credentials of this node at the handshake.</summary>
    public TlsCredentials Credentials { get; } = credentials;

    public TlsPeer Peer { get; } = new(credentials);
}
