using System.Collections.Concurrent;
using RxRaft.Samples.Launcher;

namespace Counters;

/// <summary>Runs this program as several silos, and starts each again after it has ended, as systemd or Kubernetes would.</summary>
internal sealed class LocalSilos : IAsyncDisposable
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource stop = new();
    private readonly ConcurrentDictionary<string, int> processIds = new();
    private readonly DirectoryInfo? temporary;
    private readonly Task running;

    /// <param name="count">The number of silos.</param>
    /// <param name="directory">For the data of the voters; null for one that is deleted at the end.</param>
    public LocalSilos(int count, string? directory)
    {
        directory ??= (temporary = Directory.CreateTempSubdirectory("rxraft-orleans-")).FullName;
        running = Task.WhenAll(Enumerable.Range(1, count).Select(number => RunAsync(number, Path.GetFullPath(directory))));
    }

    public int GetProcessId(string silo) => processIds[silo];

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running;
        stop.Dispose();
        temporary?.Delete(recursive: true);
    }

    private async Task RunAsync(int number, string directory)
    {
        var name = $"silo{number}";
        string[] arguments =
        [
            $"--Silo={number}", $"--Raft:Id={number}",
            $"--Raft:Listen=127.0.0.1:{7400 + number}", $"--Raft:DataDirectory={Path.Combine(directory, name)}",
            "--Raft:IsDataDisposable=true",         // a demo starts anew when its data is deleted
        ];
        var silo = new ChildProgram(typeof(LocalSilos).Assembly, arguments) { OnLine = ChildProgram.Print, IsKilledWithParent = true };
        while (!stop.IsCancellationRequested)
        {
            var process = silo.Start();
            processIds[name] = process.Id;
            Console.WriteLine($"{name} starts as process {process.Id}");
            await using (stop.Token.Register(process.Kill)) await process.Exit;
            if (!stop.IsCancellationRequested) Console.WriteLine($"{name} has ended, and starts again in {RestartDelay.TotalSeconds} s");
            await Task.Delay(RestartDelay, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
