using System.Collections.Concurrent;
using System.Diagnostics;

namespace RxRaft.Orleans.Harness;

/// <summary>A <see cref="SiloProgram"/> in its own process.</summary>
internal sealed class SiloProcess : IDisposable
{
    private readonly Process process;
    private readonly ConcurrentQueue<string> log = new();

    public SiloProcess(string name, IEnumerable<string> args)
    {
        Name = name;
        var dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        process = Process.Start(new ProcessStartInfo(dotnet, [typeof(SiloProgram).Assembly.Location, $"--Orleans:Name={name}", .. args])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data ?? "");
        process.BeginErrorReadLine();
    }

    public string Name { get; }

    public IEnumerable<string> Log => log;

    /// <summary>Gets the answer as soon as the silo has started. One question at a time.</summary>
    public async Task<string> AskAsync(string question)
    {
        await process.StandardInput.WriteLineAsync(question);
        return await process.StandardOutput.ReadLineAsync().WaitAsync(Wait.Limit) ?? throw new IOException($"{Name} has ended");
    }

    public async Task SendSignalAsync(string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {process.Id}"]);
        await kill.WaitForExitAsync();
    }

    /// <summary>Begins a graceful shutdown.</summary>
    public void CloseInput() => process.StandardInput.Close();

    public async Task<int> WaitForExitAsync()
    {
        await process.WaitForExitAsync().WaitAsync(Wait.Limit);
        return process.ExitCode;
    }

    public void Kill()
    {
        process.Kill();
        process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        process.Dispose();
    }
}
