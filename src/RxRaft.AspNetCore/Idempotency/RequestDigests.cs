using System.Buffers.Binary;
using System.IO;
using System.Linq;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace RxRaft.AspNetCore;

/// <summary>Computes the idempotency key and the fingerprint of an HTTP request.</summary>
/// <remarks>
/// A repetition may reach another node or a later release, with a new token. So neither digest covers the host, other headers, or the
/// names and constraints of a route's parameters. Both are stored for days, so a change of these rules would apply requests twice.
/// </remarks>
internal static class RequestDigests
{
    /// <summary>The claims that identify a caller, in the order in which they are tried.</summary>
    private static readonly string[] IdClaims = [ClaimTypes.NameIdentifier, "sub", "client_id"];

    /// <exception cref="InvalidOperationException">The user is authenticated, but has no id.</exception>
    public static string ComputeKey(HttpContext http, string header)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var identity in http.User.Identities.Where(identity => identity.IsAuthenticated))
        {
            var id = FindId(identity);
            Add(hash, id.Issuer, id.Value);
        }

        Add(hash, http.Request.Method, DescribeRoute((http.GetEndpoint() as RouteEndpoint)?.RoutePattern), header);
        return "http/" + Convert.ToHexString(hash.GetHashAndReset());
    }

    /// <summary>Reads the body, and leaves it readable for the endpoint.</summary>
    public static async Task<string> ComputeFingerprintAsync(HttpRequest request)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Add(hash, request.Path.Value, request.QueryString.Value);
        request.EnableBuffering();
        if (await TryReadFormAsync(request).ConfigureAwait(false) is { } form)
        {
            await AddAsync(hash, form).ConfigureAwait(false);
        }
        else
        {
            request.Body.Position = 0;
            await AddAsync(hash, request.Body).ConfigureAwait(false);
        }

        request.Body.Position = 0;
        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private static Claim FindId(ClaimsIdentity identity) =>
        IdClaims.Append(identity.NameClaimType).Select(identity.FindFirst).OfType<Claim>().FirstOrDefault()
        ?? throw new InvalidOperationException("An Idempotency-Key belongs to its user, but this user has no id: "
            + "let the authentication add a claim ClaimTypes.NameIdentifier");

    private static string DescribeRoute(RoutePattern? route) => string.Join('/', (route?.PathSegments ?? []).Select(segment =>
        segment.Parts is [RoutePatternLiteralPart literal] ? literal.Content.ToUpperInvariant() : "*"));

    /// <remarks>
    /// The boundaries of a form differ in each repetition, and the check against forgery may already have consumed the body.
    /// The endpoint reports an invalid form itself.
    /// </remarks>
    private static async Task<IFormCollection?> TryReadFormAsync(HttpRequest request)
    {
        if (request.HttpContext.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false }) return null;
        if (!request.HasFormContentType) return null;

        try
        {
            return await request.ReadFormAsync(request.HttpContext.RequestAborted).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException and not BadHttpRequestException)
        {
            return null;
        }
    }

    private static async Task AddAsync(IncrementalHash hash, IFormCollection form)
    {
        foreach (var (name, values) in form.OrderBy(field => field.Key, StringComparer.Ordinal))
            foreach (var value in values) Add(hash, name, value);

        foreach (var file in form.Files)
        {
            Add(hash, file.Name, file.FileName);
            using var content = file.OpenReadStream();
            await AddAsync(hash, content).ConfigureAwait(false);
        }
    }

    private static async Task AddAsync(IncrementalHash hash, Stream content) =>
        hash.AppendData(await SHA256.HashDataAsync(content).ConfigureAwait(false));

    /// <remarks>Each text has its length before it, so that no part of one can pass for a part of the next.</remarks>
    private static void Add(IncrementalHash hash, params ReadOnlySpan<string?> texts)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        foreach (var text in texts)
        {
            var bytes = Encoding.UTF8.GetBytes(text ?? "");
            BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
            hash.AppendData(length);
            hash.AppendData(bytes);
        }
    }
}
