using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace RxRaft.AspNetCore;

/// <summary>The header <c>Idempotency-Key</c>. The IETF's draft puts its value in quotes, but most clients send it without.</summary>
internal static class IdempotencyHeader
{
    public const string Name = "Idempotency-Key";

    public const int MaxLength = 255;

    /// <returns>The key without its quotes; null unless there is exactly one valid key.</returns>
    public static string? Parse(StringValues values)
    {
        if (values is not [{ } value]) return null;

        var key = HeaderUtilities.IsQuoted(value) ? HeaderUtilities.UnescapeAsQuotedString(value).ToString() : value;
        var isValid = key.Length <= MaxLength && !string.IsNullOrWhiteSpace(key) && !key.AsSpan().ContainsAnyExceptInRange(' ', '~');
        return isValid ? key : null;
    }
}
