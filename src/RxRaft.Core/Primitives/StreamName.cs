using System.Text;

namespace RxRaft.Protocol;

/// <summary>The name of a stream of commands. Unlike a string, it has the same order in every culture.</summary>
internal readonly record struct StreamName(string Text) : IComparable<StreamName>
{
    /// <summary>What <see cref="IsValid"/> requires, for error messages.</summary>
    public const string Rule = "it must have 1 to 256 bytes in UTF-8, and no half of a surrogate pair";

    public static bool IsValid(string text) =>
        Encoding.UTF8.GetByteCount(text) is >= 1 and <= 256 && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text;

    public int CompareTo(StreamName other) => string.CompareOrdinal(Text, other.Text);
}
