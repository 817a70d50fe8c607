using System.Collections.Concurrent;
using CliWrap;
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
        while (await WaitAsync(TimeSpan.FromSeconds(2), stop.Token)) Console.WriteLine(table.Describe());

        await all;
        SqliteConnection.ClearAllPools();
        Directory.Delete(directory, recursive: true);
    }

    private static async Task RunProcessAsync(int port, string name, string directory, CancellationToken stop)
    {
        do
        {
            var process = Cli.Wrap("dotnet").WithArguments([typeof(Demonstration).Assembly.Location, $"{port}", name, directory])
                .WithStandardInputPipe(PipeSource.Create((_, _) => WaitAsync(Timeout.InfiniteTimeSpan, stop)))     // its end stops it
                .WithStandardOutputPipe(PipeTarget.ToDelegate(line => Console.WriteLine(line)))
                .WithStandardErrorPipe(PipeTarget.ToDelegate(line => Console.Error.WriteLine(line)))
                .WithValidation(CommandResultValidation.None)
                .ExecuteAsync(CancellationToken.None);
            Console.WriteLine($"{name} runs as process {ProcessIds[name] = process.ProcessId}");
            await process;
            ProcessIds.TryRemove(name, out _);
            if (!stop.IsCancellationRequested) Console.WriteLine($"{name} has ended, and starts again in 15 s");
        }
        while (await WaitAsync(TimeSpan.FromSeconds(15), stop));
    }

    private static async Task PauseOnceAsync(string name, CancellationToken stop)
    {
        if (OperatingSystem.IsWindows() || !await WaitAsync(TimeSpan.FromSeconds(15), stop)) return;
        if (!ProcessIds.TryGetValue(name, out var id)) return;

        Console.WriteLine($"Pausing {name} for 10 s, which is longer than its locks last");
        await SendSignalAsync("STOP", id);
        await WaitAsync(TimeSpan.FromSeconds(10), stop);
        Console.WriteLine($"{name} continues");
        await SendSignalAsync("CONT", id);
    }

    private static async Task SendSignalAsync(string signal, int id) =>
        await Cli.Wrap("sh").WithArguments(["-c", $"kill -{signal} {id}"]).WithValidation(CommandResultValidation.None).ExecuteAsync();

    /// <returns>False if it is time to stop.</returns>
    private static async Task<bool> WaitAsync(TimeSpan duration, CancellationToken stop)
    {
        await Task.Delay(duration, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }
}
