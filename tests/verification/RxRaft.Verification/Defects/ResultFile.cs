using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;

namespace RxRaft.Verification;

/// <summary>The outcome of one planted defect.</summary>
/// <param name="Fingerprint">See <see cref="Defect.ComputeFingerprint"/>.</param>
internal sealed record DefectResult(int Number, bool IsDetected, string Commit, string Fingerprint);

/// <summary>The latest result of each defect, as a table with tabs. Thread-safe.</summary>
internal sealed class ResultFile(string path)
{
    private const string Heading = "defect\toutcome\tcommit\tfingerprint", Detected = "detected", Undetected = "undetected";

    private readonly Lock gate = new();
    private readonly SortedDictionary<int, DefectResult> results =
        new(File.ReadLines(path).Skip(1).Select(Parse).ToDictionary(result => result.Number));

    /// <summary>Returns whether no result shows that a defect is detected with this content of its file.</summary>
    public bool IsStale(Defect defect, string content)
    {
        using var _ = gate.EnterScope();
        var result = results.GetValueOrDefault(defect.Number);
        return result is not { IsDetected: true } || result.Fingerprint != defect.ComputeFingerprint(content);
    }

    /// <summary>Saves a result at once, so that an interrupted run can continue with the stale ones.</summary>
    public void Set(DefectResult result)
    {
        using var _ = gate.EnterScope();
        results[result.Number] = result;
        File.WriteAllText(path, $"{Heading}\n{string.Concat(results.Values.Select(Format))}");
    }

    private static string Format(DefectResult result) =>
        $"{result.Number}\t{(result.IsDetected ? Detected : Undetected)}\t{result.Commit}\t{result.Fingerprint}\n";

    private static DefectResult Parse(string line) =>
        line.Split('\t') is [var defect, (Detected or Undetected) and var outcome, var commit, var fingerprint]
        && CommandOptions.ParseNumber<int>(defect).Case is int number
            ? new(number, outcome == Detected, commit, fingerprint)
            : throw new FormatException($"'{line}' is not a result: delete that line of results.tsv");
}
