using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;

namespace RxRaft.Verification;

/// <summary>The results of the detectors, saved to a file after each run, so that an interrupted program can continue.</summary>
/// <remarks>
/// Each line contains, separated by tabs: the key of the defect, the name of the detector, the processor time in seconds, and the
/// finding, or <c>-</c> if the defect was not detected. Thread-safe.
/// </remarks>
internal sealed class ResultFile
{
    private const string UnmodifiedSources = "unmodified";

    private readonly Lock gate = new();
    private readonly Option<string> path;
    private Map<(string Key, string Detector), DetectionResult> results;

    private ResultFile(Option<string> path, Map<(string, string), DetectionResult> results) =>
        (this.path, this.results) = (path, results);

    /// <summary>Reads the results from a file, if it exists. Without a path, results are kept only in memory.</summary>
    /// <exception cref="FormatException">A line is not a result.</exception>
    public static ResultFile Open(Option<string> path)
    {
        var lines = path.Filter(File.Exists).Map(File.ReadAllLines).IfNone([]);
        return new(path, toMap(lines.Select(ParseLine).DistinctBy(result => result.Item1)));
    }

    /// <summary>Finds the result of a detector for a defect, or for the unmodified sources.</summary>
    public Option<DetectionResult> Find(Option<Defect> defect, Detector detector)
    {
        lock (gate) return results.Find((GetKey(defect), detector.Name));
    }

    /// <summary>Saves a result and returns it.</summary>
    public DetectionResult Add(Option<Defect> defect, Detector detector, DetectionResult result)
    {
        using var _ = gate.EnterScope();
        results = results.AddOrUpdate((GetKey(defect), detector.Name), result);
        path.IfSome(file => File.AppendAllText(file, string.Create(CultureInfo.InvariantCulture,
            $"{GetKey(defect)}\t{detector.Name}\t{result.ProcessorTime.TotalSeconds:F1}\t{result.Finding.IfNone("-")}\n")));
        return result;
    }

    private static string GetKey(Option<Defect> defect) => defect.Match(some => some.Key, () => UnmodifiedSources);

    private static ((string, string), DetectionResult) ParseLine(string line) =>
        line.Split('\t') is [var key, var detector, var time, var finding]
        && double.TryParse(time, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
            ? ((key, detector), new(finding == "-" ? None : finding, TimeSpan.FromSeconds(seconds)))
            : throw new FormatException($"not a line of a result file: '{line}'");
}
