using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace RxRaft.Coordination;

/// <summary>What other processes and operators see of a replica with singleton services, such as <c>Shop: Fetcher, Mailer</c>.</summary>
/// <remarks>If the names of the services do not fit, it has their hashes. If those do not fit either, it ends with dots.</remarks>
internal static class ProgramLabel
{
    /// <summary>The limit for the value of a member.</summary>
    private const int MaxBytes = 256;

    private const string Ellipsis = "...";

    public static string Create(string application, IEnumerable<string> services)
    {
        var label = $"{application}: {string.Join(", ", services)}";
        if (!Fits(label)) label = $"{application}: {string.Join(", ", services.Select(Abbreviate))}";
        if (Fits(label)) return label;

        while (!Fits(label + Ellipsis) || char.IsHighSurrogate(label[^1])) label = label[..^1];
        return label + Ellipsis;
    }

    /// <summary>Returns whether a label proves that its replica does not have a service.</summary>
    public static bool Lacks(string label, string service) => !label.EndsWith(Ellipsis, StringComparison.Ordinal)
        && !label.Split(": ")[^1].Split(", ").Any(item => item == service || item == Abbreviate(service));

    private static bool Fits(string label) => Encoding.UTF8.GetByteCount(label) <= MaxBytes;

    private static string Abbreviate(string service) => TextFormat.Invariant($"{StableHash.Compute(service) % 0x10000:x4}");
}
