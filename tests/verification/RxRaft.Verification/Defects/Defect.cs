using System.Globalization;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

namespace RxRaft.Verification;

/// <summary>A planted defect: a change of one line in the sources that makes the program wrong.</summary>
/// <param name="Number">The position in the list, from 1.</param>
/// <param name="Title">What is wrong.</param>
/// <param name="File">The path relative to the root of the repository.</param>
/// <param name="Original">The text to replace. It occurs in the file exactly once.</param>
/// <param name="Replacement">The wrong text.</param>
/// <param name="Explanations">Why a detector cannot detect the defect, by the name of the detector.</param>
internal sealed record Defect(
    int Number, string Title, string File, string Original, string Replacement, Map<string, string> Explanations = default)
{
    public Option<LastDetection> LastDetection { get; init; }

    /// <summary>Whether the defect is in the running node, of which simulations execute only a small part.</summary>
    public bool IsInRuntime => !File.StartsWith("src/RxRaft.Core/", StringComparison.Ordinal);

    public bool IsInNetwork => File.Split('/') is [_, _, "Links" or "Transport" or "Remote" or "Serving", ..];

    public bool IsInSimulator => Project is "src/RxRaft.Testing" or "src/RxRaft.Hosting.Testing";

    public bool IsInParts =>
        File.Split('/') is [_, "RxRaft.DistributedLock" or "RxRaft.Coordination", ..] or [_, _, "Work", ..];

    /// <summary>The folder of the library with the defect, such as <c>src/RxRaft.Core</c>.</summary>
    public string Project => string.Join('/', File.Split('/').Take(2));

    /// <summary>Identifies the defect in a <c>ResultFile</c>. It changes with the file, the original text or the replacement.</summary>
    public string Key =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{File}\n{Original}\n{Replacement}")))[..12];

    /// <summary>Parses a list of defects. The format is described at the top of <c>defects.txt</c>.</summary>
    /// <exception cref="FormatException">A block is not a defect.</exception>
    public static Seq<Defect> ParseList(string text) => toSeq(text.ReplaceLineEndings("\n").Split("\n\n"))
        .Map(block => toSeq(block.Split('\n').Where(line => line.Length > 0 && !line.StartsWith('#'))).Strict())
        .Filter(lines => !lines.IsEmpty).Map(Parse).Strict();

    /// <summary>Returns the content of the file with the defect.</summary>
    /// <exception cref="FormatException">The content does not contain the original text, or contains it more than once.</exception>
    public string ApplyTo(string content)
    {
        var start = content.IndexOf(Original, StringComparison.Ordinal);
        if (start < 0) throw new FormatException($"{this}: {File} does not contain '{Original}'");
        if (content.IndexOf(Original, start + 1, StringComparison.Ordinal) >= 0)
            throw new FormatException($"{this}: {File} contains '{Original}' more than once");
        return string.Concat(content.AsSpan(0, start), Replacement, content.AsSpan(start + Original.Length));
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number}. {Title}");

    private static Defect Parse(Seq<string> lines)
    {
        var title = lines[0].Split(". ", 2);
        var explanations = lines.Skip(4)
            .Map(line => line.StartsWith("? ", StringComparison.Ordinal) ? line[2..].Split(": ", 2) : []).Strict();
        return title.Length == 2 && lines.Count >= 4 && explanations.ForAll(parts => parts.Length == 2)
            && int.TryParse(title[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && lines[1].StartsWith("  ", StringComparison.Ordinal)
            && lines[2].StartsWith("- ", StringComparison.Ordinal) && lines[3].StartsWith("+ ", StringComparison.Ordinal)
                ? new(number, title[1], lines[1].Trim(), lines[2][2..], lines[3][2..],
                    toMap(explanations.Map(parts => (parts[0], parts[1]))))
                : throw new FormatException($"not a defect: '{string.Join(" / ", lines)}'");
    }
}
