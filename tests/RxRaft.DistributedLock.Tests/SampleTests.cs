using System.IO;
using System.Linq;
using System.Reflection;
using System.Threading.Tasks;

namespace RxRaft.DistributedLock;

/// <summary>The sample, with its real processes. A slow machine only makes this take longer.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class SampleTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Sample_spreads_its_jobs_over_several_processes()
    {
        using var sample = StartSample();
        try
        {
            await sample.WaitForLine(@"jobs by process: [ab] \d+, [bc] \d+");
        }
        finally
        {
            sample.Kill(entireProcessTree: true);
        }
    }

    private TestProcess StartSample()
    {
        var sample = typeof(SampleTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == "SampleDirectory").Value!;
        return new(Programs.Dotnet(Path.Combine(sample, "RxRaft.Samples.Locks.dll"), $"{FreePorts.GetConsecutivePorts(3).Head}")
            .WithWorkingDirectory(sample)
            .WithEnvironmentVariables(variables => variables
                .Set("TMPDIR", directory.FullName).Set("TMP", directory.FullName)
                .Set("DOTNET_EnableDiagnostics", "0")));        // so that the runtime creates no sockets in that directory
    }
}
