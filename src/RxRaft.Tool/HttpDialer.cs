using System.Net;
using System.Net.Http;
using System.Net.Security;
using System.Net.Sockets;
using RxRaft.Transport;

namespace RxRaft.Tool;

/// <summary>Opens the connections of an HTTP client as nodes do. .NET tries the addresses of a name one after another.</summary>
internal static class HttpDialer
{
    /// <summary>Below the time that the tool waits for a status, so that its error can name the step.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    public static void UseDialer(this SocketsHttpHandler handler, TransportPlatform platform) =>
        handler.ConnectCallback = async (context, cancellationToken) =>
        {
            var (name, url) = (context.DnsEndPoint, context.InitialRequestMessage.RequestUri!);
            EndPoint address = IPAddress.TryParse(name.Host, out var ip) ? new IPEndPoint(ip, name.Port) : name;

            // The handler leaves out its own TLS if it gets an SslStream. Through a proxy, TLS begins only later.
            var tls = url.Scheme == Uri.UriSchemeHttps && url.Port == name.Port && url.IdnHost == name.Host.Trim('[', ']')
                ? new SslClientAuthenticationOptions
                {
                    TargetHost = url.IdnHost,
                    CertificateChainPolicy = handler.SslOptions.CertificateChainPolicy,
                }
                : null;
            return await Dialer.ConnectOnceAsync(
                address, platform, Timeout, (socket, ended) => OpenAsync(socket, tls, ended), cancellationToken);
        };

    private static async Task<Stream> OpenAsync(OutboundSocket socket, SslClientAuthenticationOptions? tls, CancellationToken ended)
    {
        var stream = new NetworkStream(socket.Socket, ownsSocket: true);
        if (tls is null) return stream;

        socket.BeginStep(ConnectStep.Tls);
        var encrypted = new SslStream(stream);
        await encrypted.AuthenticateAsClientAsync(tls, ended);
        return encrypted;
    }
}
