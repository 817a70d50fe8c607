using RxRaft.Samples.Launcher;

namespace Workers;

/// <summary>A node or a worker that the page can start, stop, kill and pause. Thread-safe.</summary>
internal sealed class ControlledProcess(string name, string? dashboard, string[] arguments)
{
    private readonly Lock gate = new();
    private ChildProcess? process;
    private Task pause = Task.CompletedTask;

    public string Name => name;

    /// <summary>The address of a node's dashboard; null for a worker.</summary>
    public string? Dashboard => dashboard;

    public bool IsRunning
    {
        get
        {
            lock (gate) return process is { IsRunning: true };
        }
    }

    public bool IsPaused
    {
        get
        {
            lock (gate) return IsRunning && !pause.IsCompleted;
        }
    }

    public void Start()
    {
        lock (gate)
        {
            if (IsRunning) return;

            // A paused child would not notice that its input has ended.
            var program = new ChildProgram(typeof(ControlledProcess).Assembly, [$"--Name={name}", .. arguments])
            {
                IsKilledWithParent = true,
            };
            process = program.Start();
            pause = Task.CompletedTask;
        }
    }

    /// <summary>Begins a graceful shutdown.</summary>
    public void Stop()
    {
        lock (gate) process?.CloseInput();
    }

    /// <summary>Pauses the process for longer than its leases last. Windows has no signal for that.</summary>
    public void Pause()
    {
        lock (gate)
        {
            if (process is { IsRunning: true } && !IsPaused) pause = process.PauseAsync(Hosts.Leases.Lifetime + TimeSpan.FromSeconds(3));
        }
    }

    /// <summary>Kills the process if it runs, and waits for its end.</summary>
    public void Kill()
    {
        lock (gate)
        {
            process?.Kill();
            process?.Exit.Wait();
        }
    }
}
