using System.IO;

namespace RxRaft.Verification;

/// <summary>The result of a planted defect counts only for the code that it was measured with.</summary>
public sealed class ResultFileTests : IDisposable
{
    private const string Source = "a < b";

    private static readonly Defect Defect = new(7, "Off by one", "src/A/B.cs", "<", "<=", "A.Tests", "BTests.Limit_is_exclusive");

    private readonly string path = Path.GetTempFileName();

    [Fact]
    public void Defect_without_a_result_is_stale() => Assert.True(new ResultFile(path).IsStale(Defect, Source));

    [Fact]
    public void Detected_defect_is_current() => Assert.False(Record(isDetected: true).IsStale(Defect, Source));

    [Fact]
    public void Undetected_defect_stays_stale() => Assert.True(Record(isDetected: false).IsStale(Defect, Source));

    [Fact]
    public void Change_of_the_file_or_of_the_entry_makes_a_result_stale()
    {
        var results = Record(isDetected: true);

        Assert.True(results.IsStale(Defect, "a < c"));
        Assert.True(results.IsStale(Defect with { Replacement = ">" }, Source));
        Assert.True(results.IsStale(Defect with { Test = "BTests.Other" }, Source));
    }

    public void Dispose() => File.Delete(path);

    private ResultFile Record(bool isDetected)
    {
        new ResultFile(path).Set(new(Defect.Number, isDetected, "abc", Defect.ComputeFingerprint(Source)));
        return new(path);
    }
}
