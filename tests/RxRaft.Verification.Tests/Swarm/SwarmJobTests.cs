using System.Globalization;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>The Kubernetes manifest that runs a swarm on many computers.</summary>
public sealed class SwarmJobTests
{
    [Fact]
    public void Pods_of_the_manifest_run_every_seed_once()
    {
        var manifest = File.ReadAllText(
            Path.Combine(SourceTree.Root, "tests/verification/RxRaft.Verification/Swarm/swarm-job.yaml"));
        var arguments = Regex.Match(manifest, @"RxRaft\.Verification\.dll (swarm .+)\n").Groups[1].Value
            .Replace("\"", "", StringComparison.Ordinal);
        var podCount = GetNumber(manifest, "completions");
        var pods = Enumerable.Range(0, podCount).Select(pod => CommandLine
            .Parse(arguments.Replace("$JOB_COMPLETION_INDEX", $"{pod}", StringComparison.Ordinal).Split(' '))
            .Bind(SwarmArguments.Read)
            .Match(options => options, error => throw new InvalidOperationException(error))).ToList();

        Assert.Equal(podCount, GetNumber(manifest, "parallelism"));
        Assert.All(pods, options => Assert.Equal(podCount, options.Part.Count));
        Assert.Equal(
            pods[0].Seeds.Count, (ulong)pods.Sum(options => (long)options.Seeds.GetPart(options.Part.Number, options.Part.Count).Count));
    }

    private static int GetNumber(string manifest, string name) =>
        int.Parse(Regex.Match(manifest, $@"{name}: (\d+)").Groups[1].Value, CultureInfo.InvariantCulture);
}
