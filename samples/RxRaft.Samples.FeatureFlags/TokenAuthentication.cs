using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace FeatureFlags;

/// <summary>Accepts the setting <c>Token</c> as a bearer token. With an identity provider, use <c>AddJwtBearer</c> instead.</summary>
internal sealed class TokenAuthentication(
    IConfiguration settings, IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logger, UrlEncoder encoder)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
{
    protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
        settings["Token"] is { Length: > 0 } token && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes($"Bearer {token}"), Encoding.UTF8.GetBytes($"{Request.Headers.Authorization}"))
            ? AuthenticateResult.Success(new(new(new ClaimsIdentity([new(ClaimTypes.Role, "operator")], Scheme.Name)), Scheme.Name))
            : AuthenticateResult.NoResult());

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        Response.Headers.WWWAuthenticate = "Bearer";
        return base.HandleChallengeAsync(properties);
    }
}
