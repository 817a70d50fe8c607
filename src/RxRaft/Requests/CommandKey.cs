using System.Text;

namespace RxRaft;

/// <summary>The idempotency key of a command, as its caller gave it.</summary>
internal sealed record CommandKey(string Text)
{
    /// <summary>When the call began, on the clock of its channel.</summary>
    public MonotonicTime CallStart { get; init; }

    public static CommandKey Create(string idempotencyKey) => new(CheckText(idempotencyKey, nameof(idempotencyKey)));

    public static CommandKey Create(RequestKey key) => new(CheckText(key.Text, nameof(key)));

    private static string CheckText(string text, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(text, parameter);
        if (Ascii.IsValid(text) || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text) return text;

        throw new ArgumentException(
            "The key contains half a surrogate pair: do not cut text within a character, and put bytes in Base64", parameter);
    }
}
