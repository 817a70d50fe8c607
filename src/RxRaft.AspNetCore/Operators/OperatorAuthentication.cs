using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using RxRaft.Transport;

namespace RxRaft.AspNetCore;

/// <summary>Admits operators by their certificates, with the authorities and the rules for TLS that the node has at the moment.</summary>
/// <remarks>The handshake accepts every caller: probes have no certificate, and a refusal in HTTP can say what is wrong.</remarks>
internal sealed class OperatorAuthentication(RaftOptions options, RaftHost host, AuditLog audit, bool isDevelopment) : IEndpointFilter
{
    private static readonly TimeSpan TrustCheckInterval = TimeSpan.FromSeconds(1);

    private TlsCredentials Credentials => (host.Running?.Resources.Transport as TcpTransport)?.GetCredentials()
        ?? throw new AuthenticationException("The node has not started");

    public ValueTask<SslServerAuthenticationOptions> CreateHandshakeAsync(TlsHandshakeCallbackContext context)
    {
        var peer = new TlsPeer(Credentials);
        context.Connection.Features.Set(peer);

        var handshake = peer.CreateServerOptions(host.Time.GetUtcNow());
        handshake.ApplicationProtocols = [SslApplicationProtocol.Http11];       // so that the end of a connection ends one request
        return new(handshake);
    }

    public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        var problem = options.Tls is null ? SignInLocally(http) : SignInByCertificate(http);
        return problem is null ? next(context) : new(Problems.Create(StatusCodes.Status403Forbidden, problem));
    }

    private static void SignIn(HttpContext http, string name) =>
        http.User = new(new ClaimsIdentity([new(ClaimTypes.Name, name)], "RxRaft"));

    /// <returns>Why the caller is refused; null if it is not.</returns>
    /// <remarks>The host counts too, because a foreign page in a local browser can point its own name to this machine.</remarks>
    private string? SignInLocally(HttpContext http)
    {
        var isLocal = http.Connection.RemoteIpAddress is { } caller && IPAddress.IsLoopback(caller)
            && http.Request.Host.Host is "localhost" or "127.0.0.1" or "[::1]";
        if (!isDevelopment || !isLocal) return "Operators need certificates: give the nodes Tls, and set Clients:NAME:IsOperator";

        SignIn(http, "a developer");
        return null;
    }

    /// <inheritdoc cref="SignInLocally" path="/returns"/>
    private string? SignInByCertificate(HttpContext http)
    {
        if (http.Features.Get<TlsPeer>() is not { Chain: { } chain } peer)
            return "Show the certificate of an operator, with --cert and --key";
        if (FindTrustProblem(http, peer) is { } untrusted) return untrusted;

        var (certificate, cluster) = (chain.Certificates[0], new ClusterName(options.Cluster));
        if (NodeCertificate.FindOwner(certificate, cluster) is not { } owner)
            return NodeCertificate.FindClientProblem(certificate, cluster) ?? "The certificate names no client";
        if (!ClientPermissions.Find(options.Clients, owner).IsOperator)
        {
            audit.LogStranger(owner.Name, http.Connection.RemoteIpAddress);
            return $"The client '{owner.Name}' is not an operator: set Clients:{owner.Name}:IsOperator at every node";
        }

        SignIn(http, owner.Name);
        AbortWhenUntrusted(http, peer);
        return null;
    }

    /// <summary>Ends a response that outlasts the certificate of its caller, such as a change feed or a download.</summary>
    private void AbortWhenUntrusted(HttpContext http, TlsPeer peer)
    {
        // Not the HttpContext, which serves another request by the time a late timer fires.
        var connection = http.Features.GetRequiredFeature<IConnectionLifetimeFeature>();
        http.Response.RegisterForDispose(host.Time.CreateTimer(_ => Check(), state: null, TrustCheckInterval, TrustCheckInterval));

        void Check()
        {
            try
            {
                if (peer.FindTrustProblem(Credentials, host.Time.GetUtcNow()) is not null) connection.Abort();
            }
            catch (Exception failure) when (failure is AuthenticationException or CryptographicException)
            {
                connection.Abort();
            }
        }
    }

    /// <remarks>The chain is checked again, because a connection can outlast a certificate or its authority.</remarks>
    private string? FindTrustProblem(HttpContext http, TlsPeer peer)
    {
        var (credentials, handshake) = (Credentials, http.Features.Get<ITlsHandshakeFeature>()!);
        return peer.FindTrustProblem(credentials, host.Time.GetUtcNow())
            ?? TlsPolicy.FindProblem(handshake.Protocol, handshake.NegotiatedCipherSuite ?? default, credentials.Options.MinimumVersion);
    }
}
