using System.Diagnostics;

namespace Workers;

/// <summary>A node or a worker that the page can start, stop, kill and pause. Thread-safe.</summary>
internal sealed class ChildProcess(string name, string? dashboard, string[] arguments)
{
    private readonly Lock gate = new();
    private Process? process;
    private Process? pause;

    public string Name => name;

    /// <summary>The address of a node's dashboard; null for a worker.</summary>
    public string? Dashboard => dashboard;

    public bool IsRunning
    {
        get
        {
            lock (gate) return process is { HasExited: false };
        }
    }

    public bool IsPaused
    {
        get
        {
            lock (gate) return IsRunning && pause is { HasExited: false };
        }
    }

    public void Start()
    {
        lock (gate)
        {
            if (IsRunning) return;

            Kill();
            string[] program = [typeof(ChildProcess).Assembly.Location, $"--Name={name}", .. arguments];
            process = Process.Start(new ProcessStartInfo("dotnet", program) { RedirectStandardInput = true });
        }
    }

    /// <summary>Begins a graceful shutdown.</summary>
    public void Stop()
    {
        lock (gate) process?.StandardInput.Close();
    }

    /// <summary>Pauses the process for longer than its leases last. Windows has no signal for that.</summary>
    public void Pause()
    {
        var seconds = (int)Hosts.Leases.Lifetime.TotalSeconds + 3;
        lock (gate)
        {
            if (process is not { HasExited: false, Id: var id } || IsPaused) return;

            pause?.Dispose();
            pause = Process.Start("sh", ["-c", $"kill -STOP {id}; sleep {seconds}; kill -CONT {id}"]);
        }
    }

    /// <summary>Kills the process if it runs, and releases its resources.</summary>
    public void Kill()
    {
        lock (gate)
        {
            foreach (var child in new[] { pause, process }.OfType<Process>())
            {
                child.Kill();
                child.WaitForExit();
                child.Dispose();
            }

            (process, pause) = (null, null);
        }
    }
}
