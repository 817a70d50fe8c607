using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>A published copy of RxRaft.Benchmarks.Deployed. Its servers must not load the libraries of this program.</summary>
internal sealed class DeployedDriver : IDisposable
{
    private const string Project = "RxRaft.Benchmarks.Deployed";

    private readonly string folder = Directory.CreateTempSubdirectory("rxraft-driver-").FullName;

    public string Program => Path.Combine(folder, "published", Project);

    /// <param name="isReadyToRun">Whether to publish as the template does.</param>
    public static async Task<DeployedDriver> PublishAsync(bool isReadyToRun)
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark reads /proc, so it needs Linux");
        if (!Directory.Exists($"tests/benchmarks/{Project}")) throw new UsageException("Run this benchmark in the root of the repository");

        var driver = new DeployedDriver();
        await driver.PublishAsync(Project, "published", $"-p:PublishReadyToRun={isReadyToRun}");
        return driver;
    }

    /// <summary>Publishes the server of the system <c>native</c>. That takes minutes, and needs gcc or clang.</summary>
    public Task AddNativeServerAsync() => PublishAsync("RxRaft.Benchmarks.Native", "published/native", "-p:PublishAot=true");

    /// <summary>Starts a new cluster, and returns the cost of its start and of each load.</summary>
    /// <param name="loads">Each is NAME:RATE:BYTES:SECONDS[:SUBSCRIBERS].</param>
    public static async Task<List<CostSample>> RunAsync(string program, string system, params IEnumerable<string> loads)
    {
        var lines = await Programs.Create(program, [system, .. loads]).RunAsync();
        return [.. lines.Split('\n').Select(line => JsonSerializer.Deserialize<CostSample>(line)!)];
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    /// <remarks>Without a pinned SDK, the restore for this platform leaves the lock files alone.</remarks>
    private Task<string> PublishAsync(string project, string output, string option) => Programs.Dotnet(
        "publish", $"tests/benchmarks/{project}", "--output", Path.Combine(folder, output), "--artifacts-path", folder, option,
        "-p:PinnedSdkVersion=none", "-p:RunAnalyzers=false").RunAsync();
}
