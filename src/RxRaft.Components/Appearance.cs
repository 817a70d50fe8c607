using System.Globalization;

namespace RxRaft.Components;

/// <summary>The words, shapes and colours that the components share. No colour is the only sign of its meaning.</summary>
internal static class Appearance
{
    private static readonly string[] TermClasses = ["raft-term-0", "raft-term-1", "raft-term-2", "raft-term-3", "raft-term-4"];

    public static string GetTermClass(ulong? term) => term is > 0 ? TermClasses[term.Value % (ulong)TermClasses.Length] : "";

    /// <summary>Keeps the last digits of a number that is too long, such as a term after a recovery.</summary>
    public static string Shorten(ulong number, int maxLength) =>
        number.ToString(CultureInfo.InvariantCulture) is var text && text.Length > maxLength ? "…" + text[^(maxLength - 1)..] : text;

    public static string GetName(DisplayedRole role) =>
        role == DisplayedRole.PreCandidate ? "pre-candidate" : role.ToString().ToLowerInvariant();

    /// <summary>Returns the name of a kind of message, and an SVG path around the origin.</summary>
    public static (string Name, string Path) GetSymbol(MessageKind kind) => kind switch
    {
        MessageKind.Heartbeat => ("heartbeat", "M-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0"),
        MessageKind.Entries => ("entries", "M-6-6h12v12h-12z"),
        MessageKind.Vote => ("vote", "M0-8l8 8-8 8-8-8z"),
        MessageKind.Snapshot => ("snapshot", "M-8-7h16v4h-16zM-8 3h16v4h-16z"),
        MessageKind.Rejection => ("rejection", "M-5-5l10 10m0-10l-10 10"),
        _ => ("other", "M0-7l7 12h-14z"),
    };
}
