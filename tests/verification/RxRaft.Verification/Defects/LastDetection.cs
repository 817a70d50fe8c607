using System.Text.RegularExpressions;

namespace RxRaft.Verification;

/// <summary>What has detected a defect in the last report. It is tried first, which takes seconds instead of minutes.</summary>
/// <param name="Detector">The name of the detector.</param>
/// <param name="TestOrSeed">A test as <c>Class.Method</c>, or the number of a seed.</param>
internal sealed record LastDetection(string Detector, string TestOrSeed)
{
    /// <param name="report">A page of <see cref="MarkdownReport"/>.</param>
    public static Option<LastDetection> Find(string report, int defect)
    {
        var detectors = FindLine(@"\| \| defect \|(.*)").Split('|', StringSplitOptions.TrimEntries);
        var cells = FindLine($@"\| {defect} \|[^|]*\|(.*)").Split('|', StringSplitOptions.TrimEntries);
        var test = FindLine($@"- {defect}: (\w+\.\w+)");
        foreach (var (detector, cell) in detectors.Zip(cells))
        {
            if (Regex.Match(cell, @"^seed (\d+):") is { Success: true } seed) return new LastDetection(detector, seed.Groups[1].Value);
            if (test.StartsWith($"{cell.Split(',')[0]}.", StringComparison.Ordinal)) return new LastDetection(detector, test);
        }

        return None;

        string FindLine(string pattern) => Regex.Match(report, $"^{pattern}", RegexOptions.Multiline).Groups[1].Value;
    }
}
