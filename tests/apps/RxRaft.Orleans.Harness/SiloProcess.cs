using System.Runtime.InteropServices;

namespace RxRaft.Orleans.Harness;

/// <summary>A <see cref="SiloProgram"/> in its own process.</summary>
internal sealed class SiloProcess(string name, TestProcess process)
{
    public string Name { get; } = name;

    /// <summary>Gets the answer as soon as the silo has started. One question at a time.</summary>
    public async Task<string> AskAsync(string question)
    {
        process.SendLine(question);
        return await process.ReadLineAsync().WaitAsync(Wait.Limit) ?? throw new IOException($"{Name} has ended");
    }

    public void SendSignal(PosixSignal signal) => Signals.Send(signal, process.Id);

    /// <summary>Begins a graceful shutdown.</summary>
    public void CloseInput() => process.CloseInput();

    public Task<int> WaitForExitAsync() => process.Exited.WaitAsync(Wait.Limit);

    /// <summary>Kills the process, and waits for its end.</summary>
    public void Kill() => process.Dispose();
}
