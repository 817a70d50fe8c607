namespace RxRaft.Coordination;

/// <summary>What a replica does when it must end its singleton services, for example after losing its lease. There is no default.</summary>
public enum OnLeaseLost
{
    /// <summary>The service is cancelled, and the process continues. Each ownership gets a new instance in a new scope.</summary>
    /// <remarks>
    /// If the service throws, it restarts after 1 to 10 s. From the third exception in a row, it moves to another replica. Choose this only
    /// if the service leaves nothing running when it has stopped, and closes none of its injected dependencies. A simulation with
    /// <c>Swarm</c> tests such restarts.
    /// </remarks>
    Restart = 1,

    /// <summary>The process exits with the code 1, as a Kubernetes controller does. So it needs a supervisor that restarts it.</summary>
    /// <remarks>
    /// The service is constructed with the host, starts at most once, and stops in the host's order. An exception stops the host. Choose
    /// this for a separate worker program: <b>a service that keeps failing ends one replica after the other, until none is left.</b> A
    /// process with a node refuses this choice. If the shutdown hangs, the process exits 30 s after the host's <c>ShutdownTimeout</c> is
    /// over. With <c>BackgroundServiceExceptionBehavior.Ignore</c>, an exception of <c>ExecuteAsync</c> is only logged: the service stays
    /// stopped, and no other replica takes over unless a progress timeout or a health check stops the host.
    /// <c>ServicesStartConcurrently</c> and <c>StartupTimeout</c> do not apply to these services.
    /// </remarks>
    Exit = 2,
}
