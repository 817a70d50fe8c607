using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>Selects the threads on which a node runs.</summary>
internal static class NodeThreads
{
    /// <summary>Creates the threads that the options describe.</summary>
    public static INodeThreads Create(RaftNodeOptions options, RequestQueue requests)
    {
        if (options.Simulation.Threads is { } createThreads) return createThreads(requests);
        if (!TimeEnvironment.Of(options.Scheduler).HasThreads) return new VirtualThreads(options.Scheduler!, requests);
        if (OperatingSystem.IsBrowser()) return CreateForBrowser(options.Scheduler ?? TaskPoolScheduler.Default, requests);

        return new ThreadPolicy(options.Id, requests, options.Scheduler);
    }

    /// <remarks>
    /// A browser cannot start a thread, and ObserveOn would block its only one with a long-running loop. The other optimizations
    /// stay: without its stopwatch, the node would use the wall clock, which can go back.
    /// </remarks>
    private static VirtualThreads CreateForBrowser(IScheduler scheduler, RequestQueue requests) =>
        new(scheduler.DisableOptimizations(typeof(ISchedulerLongRunning)), requests);
}
