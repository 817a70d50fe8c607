using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace RxRaft.Coordination;

/// <summary>What other processes and operators see of a replica with singleton services, such as <c>Shop: Fetcher, Mailer</c>.</summary>
internal static class ProgramLabel
{
    /// <summary>The limit for the value of a member.</summary>
    private const int MaxBytes = 256;

    public static string Create(string application, IEnumerable<Type> services)
    {
        var label = $"{application}: {string.Join(", ", services.Select(type => type.Name))}";
        while (Encoding.UTF8.GetByteCount(label) > MaxBytes || char.IsHighSurrogate(label[^1])) label = label[..^1];
        return label;
    }

    /// <remarks>A release may add or remove services, so one in common is enough.</remarks>
    public static bool IsSameProgram(string label, string other) => label == other
        || (label.Split(": ", count: 2) is [var name, var services] && other.Split(": ", count: 2) is [var otherName, var otherServices]
            && name == otherName && services.Split(", ").Intersect(otherServices.Split(", ")).Any());
}
