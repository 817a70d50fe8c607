using System.Globalization;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace RxRaft.Verification;

/// <summary>A planted defect: a change of one line in the sources that makes the program wrong.</summary>
/// <param name="Number">The position in the list, from 1.</param>
/// <param name="Title">What is wrong.</param>
/// <param name="File">The path relative to the root of the repository.</param>
/// <param name="Original">The text to replace. It occurs in the file exactly once.</param>
/// <param name="Replacement">The wrong text.</param>
/// <param name="TestProject">The name of a folder in <c>tests</c>.</param>
/// <param name="Test">The test that must fail, as <c>Class.Method</c>. Any part of a name selects all tests that contain it.</param>
internal sealed record Defect(int Number, string Title, string File, string Original, string Replacement, string TestProject, string Test)
{
    /// <summary>The folder of the library with the defect, such as <c>src/RxRaft.Core</c>.</summary>
    public string Project => string.Join('/', File.Split('/').Take(2));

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

    /// <summary>Computes a hash that changes with the defect, the name of its test, or the content of its file.</summary>
    public string ComputeFingerprint(string content)
    {
        var text = string.Join('\n', Original, Replacement, TestProject, Test, content.ReplaceLineEndings("\n"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..12];
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number}. {Title}");

    private static Defect Parse(Seq<string> lines)
    {
        var match = Regex.Match(string.Join('\n', lines), @"^(\d{1,9})\. (.+)\n  (.+)\n- (.+)\n\+ (.*)\n! (\S+) ([\w.]+)$");
        return match.Success
            ? new(int.Parse(Get(1), CultureInfo.InvariantCulture), Get(2), Get(3), Get(4), Get(5), Get(6), Get(7))
            : throw new FormatException($"not a defect: '{string.Join(" / ", lines)}'");

        string Get(int group) => match.Groups[group].Value;
    }
}
