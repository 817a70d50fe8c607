using System.Net;
using System.Net.Http;
using System.Net.Security;
using System.Reactive.Concurrency;
using System.Security.Authentication;
using RxRaft.Links;
using RxRaft.Transport;

namespace RxRaft.Tool;

/// <summary>Opens the connections of an HTTP client as nodes do. .NET tries the addresses of a name one after another.</summary>
internal static class HttpDialer
{
    /// <summary>Below the time that the tool waits for a status, so that its error can name the step.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    public static void UseDialer(this SocketsHttpHandler handler, SocketNetwork network, OperatorCertificate? own = null) =>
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
                    ClientCertificateContext = own?.Context,
                }
                : null;
            return await network.ConnectOnceAsync<Stream>(address, Timeout, dialed => Open(dialed, tls, own), cancellationToken);
        };

    private static void Open(DialedSocket<Stream> dialed, SslClientAuthenticationOptions? tls, OperatorCertificate? own)
    {
        var stream = ((TcpSocket)dialed.Socket).ToStream();
        if (tls is null) dialed.Succeed(stream);
        else _ = AuthenticateAsync(dialed, new(stream), tls, own);
    }

    /// <remarks>The dialer ends a handshake that it no longer needs by closing the socket.</remarks>
    private static async Task AuthenticateAsync(
        DialedSocket<Stream> dialed, SslStream stream, SslClientAuthenticationOptions tls, OperatorCertificate? own)
    {
        // The exception of .NET 11.0.0 does not say what is wrong with a certificate.
        AuthenticationException? rejection = null;
        tls.RemoteCertificateValidationCallback = (_, server, chain, errors) =>
        {
            errors = own?.CheckName(server, errors) ?? errors;
            if (errors == SslPolicyErrors.None) return true;

            var details = string.Concat((chain?.ChainStatus ?? []).Select(problem => $", {problem.Status}"));
            rejection = new($"The certificate is invalid: {errors}{details}");
            return false;
        };
        dialed.BeginStep(ConnectStep.Tls);
        try
        {
            await stream.AuthenticateAsClientAsync(tls);
            dialed.Loop.Schedule(() => dialed.Succeed(stream));
        }
        catch (Exception failure)
        {
            dialed.Loop.Schedule(() => dialed.Fail(rejection ?? failure));
        }
    }
}
