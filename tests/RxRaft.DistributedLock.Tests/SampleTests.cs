using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Tests;

namespace RxRaft.DistributedLock;

/// <summary>The sample, with its real processes. A slow machine only makes this take longer.</summary>
public sealed class SampleTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Sample_spreads_its_jobs_over_several_processes()
    {
        var output = new StringBuilder();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        using var sample = StartSample();
        using (timeout.Token.Register(() => sample.Kill(entireProcessTree: true)))
        {
            while (await sample.StandardOutput.ReadLineAsync() is { } line && !AreJobsSpread(output.AppendLine(line))) { }
        }

        // The processes share the output, so it ends when the last has ended and no longer writes into the directory.
        sample.Kill(entireProcessTree: true);
        await sample.StandardOutput.ReadToEndAsync();

        Assert.True(AreJobsSpread(output), $"The sample has written:\n{output}");
    }

    private static bool AreJobsSpread(StringBuilder output) => Regex.IsMatch($"{output}", @"jobs by process: [ab] \d+, [bc] \d+");

    private Process StartSample()
    {
        var sample = typeof(SampleTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == "SampleDirectory").Value!;
        string[] arguments = [Path.Combine(sample, "RxRaft.Samples.Locks.dll"), $"{FreePorts.GetConsecutivePorts(3).Head}"];
        return Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardOutput = true,
            WorkingDirectory = sample,

            // Without diagnostics, the runtime creates no sockets in that directory.
            Environment = { ["TMPDIR"] = directory.FullName, ["TMP"] = directory.FullName, ["DOTNET_EnableDiagnostics"] = "0" },
        })!;
    }
}
