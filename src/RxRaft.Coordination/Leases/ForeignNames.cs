using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Names that a process gives to the cluster, such as its own. They are stored, and go to terminals.</summary>
internal static class ForeignNames
{
    private const int MaxLength = 200;

    /// <remarks>Half a surrogate pair would not survive a snapshot.</remarks>
    public static string Clean(string? name) => name is { Length: <= MaxLength } && !name.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? name
        : string.Concat((name ?? "").Take(MaxLength).Select(one => char.IsControl(one) || char.IsSurrogate(one) ? '?' : one));
}
