using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Data.Sqlite;

namespace Locks;

/// <summary>Runs three processes until Ctrl+C, shows their progress, and pauses one. A deployed service does not need this file.</summary>
internal static class Demonstration
{
    private static readonly string[] Names = ["a", "b", "c"];
    private static readonly ConcurrentDictionary<string, int> ProcessIds = [];

    public static async Task RunAsync(int port)
    {
        var directory = Directory.CreateTempSubdirectory("rxraft-locks-").FullName;
        var table = new JobTable(directory);
        table.Create();

        using var stop = new CancellationTokenSource();
        Console.CancelKeyPress += (_, signal) =>
        {
            signal.Cancel = true;
            stop.Cancel();
        };
        Console.WriteLine("Try kill -9, or kill -STOP and kill -CONT, on any of these processes. Ctrl+C ends all.");
        var processes = Names.Select(name => RunProcessAsync(port, name, directory, stop.Token));
        var all = Task.WhenAll([.. processes, PauseOnceAsync("c", stop.Token)]);
        while (await WaitAsync(seconds: 2, stop.Token)) Console.WriteLine(table.Describe());

        await all;
        SqliteConnection.ClearAllPools();
        Directory.Delete(directory, recursive: true);
    }

    private static async Task RunProcessAsync(int port, string name, string directory, CancellationToken stop)
    {
        do
        {
            string[] arguments = [typeof(Demonstration).Assembly.Location, $"{port}", name, directory];
            using var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true })!;
            Console.WriteLine($"{name} runs as process {ProcessIds[name] = process.Id}");
            using (stop.Register(process.StandardInput.Close)) await process.WaitForExitAsync(CancellationToken.None);
            ProcessIds.TryRemove(name, out _);
            if (!stop.IsCancellationRequested) Console.WriteLine($"{name} has ended, and starts again in 15 s");
        }
        while (await WaitAsync(seconds: 15, stop));
    }

    private static async Task PauseOnceAsync(string name, CancellationToken stop)
    {
        if (OperatingSystem.IsWindows() || !await WaitAsync(seconds: 15, stop) || !ProcessIds.TryGetValue(name, out var id)) return;

        Console.WriteLine($"Pausing {name} for 10 s, which is longer than its locks last");
        await SendSignalAsync("STOP", id);
        await WaitAsync(seconds: 10, stop);
        Console.WriteLine($"{name} continues");
        await SendSignalAsync("CONT", id);
    }

    private static async Task SendSignalAsync(string signal, int id)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {id}"]);
        await kill.WaitForExitAsync();
    }

    /// <returns>False if it is time to stop.</returns>
    private static async Task<bool> WaitAsync(int seconds, CancellationToken stop)
    {
        await Task.Delay(TimeSpan.FromSeconds(seconds), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }
}
