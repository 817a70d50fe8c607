using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace RxRaft;

/// <summary>Describes commands in one line of limited length.</summary>
internal static class CommandText
{
    private const int MaxLength = 500;

    /// <summary>Returns the stored name of a command, which is all that a log or an alarm may show. It runs no code of the user.</summary>
    public static string GetName(ReadOnlyMemory<byte> bytes)
    {
        const string Unknown = "no name";
        if (!bytes.Span.TrimStart(" \t\r\n"u8).StartsWith("{"u8)) return Unknown;

        try
        {
            var reader = new Utf8JsonReader(bytes.Span);
            var hasName = reader.Read() && reader.Read() && reader.TokenType == JsonTokenType.PropertyName;
            return hasName ? $"'{ToOneLine(reader.GetString()!)}'" : Unknown;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return Unknown;
        }
    }

    /// <summary>Returns the beginning of a sentence, with the stored name of a command if it is known.</summary>
    public static string Describe(LogIndex index, Payload.Command? command) =>
        command is null ? $"The command at {index}" : $"The command at {index} ({GetName(command.Bytes)})";

    /// <summary>Returns the bytes of a command if they are text, otherwise its own <c>ToString</c>, or hexadecimal digits.</summary>
    /// <remarks>Only for the messages of simulations and other tests, which a developer reads.</remarks>
    public static string FormatContent<TCommand>(ISerializer<TCommand> serializer, ReadOnlyMemory<byte> bytes) => ToOneLine(
        Utf8.IsValid(bytes.Span) && !bytes.Span.ContainsAnyInRange((byte)0, (byte)8)
            ? Encoding.UTF8.GetString(bytes.Span[..Math.Min(bytes.Length, 4 * MaxLength)])
            : FindOwnText(serializer, bytes) ?? "0x" + Convert.ToHexStringLower(bytes.Span[..Math.Min(bytes.Length, MaxLength)]));

    /// <summary>Shortens a text and removes control characters. It may come from a client, which must not forge lines of the log.</summary>
    public static string ToOneLine(string text)
    {
        var line = text.ToCharArray(0, Math.Min(text.Length, MaxLength));
        for (var i = 0; i < line.Length; i++)
            if (char.IsControl(line[i])) line[i] = ' ';
        return new string(line) + (text.Length > MaxLength ? "..." : "");
    }

    private static string? FindOwnText<TCommand>(ISerializer<TCommand> serializer, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var command = serializer.Deserialize(bytes);
            var text = command?.ToString();
            return command is ReadOnlyMemory<byte> || text == command?.GetType().ToString() ? null : text;
        }
        catch (Exception)
        {
            return null;        // the bytes are shown instead
        }
    }
}
