using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>The two clocks of a simulated machine. They drift and pause together.</summary>
internal sealed class MachineClocks
{
    /// <param name="scheduler">Has the true time.</param>
    /// <param name="skips">Those of the cluster.</param>
    /// <param name="maxDrift">See <see cref="SimulatedClusterOptions.MaxClockDrift"/>.</param>
    /// <param name="random">Draws the rate.</param>
    public MachineClocks(IScheduler scheduler, TimeSkips skips, double maxDrift, SeededRandom random)
    {
        Pauses = new(scheduler);
        Rate = random.NextBetween(1 - maxDrift / 2, 1 + maxDrift / 2);
        Protocol = SimulatedClock.ForProtocol(Pauses, skips, Rate);
        Application = SimulatedClock.ForApplication(Pauses, skips, Rate);
    }

    /// <summary>Pauses the process of the machine.</summary>
    public PausingScheduler Pauses { get; }

    /// <summary>Time on its clocks per simulated time, outside of skips.</summary>
    public double Rate { get; }

    /// <summary>For heartbeats, renewals, monitors, and the work on requests. It stands still while the cluster is idle.</summary>
    public IScheduler Protocol { get; }

    /// <summary>For the application, and for the deadlines of RxRaft that the application can observe.</summary>
    public IScheduler Application { get; }
}
