namespace RxRaft.Coordination;

/// <summary>What a replica does when it must end its singleton services, as after it has lost its lease. There is no default.</summary>
public enum OnLeaseLost
{
    /// <summary>The service is cancelled, and the process continues. Each ownership has a new instance in a new scope.</summary>
    /// <remarks>
    /// An exception restarts the service after 1 to 10 s. From the third exception in a row, it moves to another replica. Choose this
    /// only if the service leaves nothing running when it has stopped, and closes nothing that it has injected. A swarm test tries that.
    /// </remarks>
    Restart = 1,

    /// <summary>The process exits with the code 1, as a controller of Kubernetes does. So it needs a supervisor.</summary>
    /// <remarks>
    /// The service is constructed with the host, starts at most once, and stops in the host's order. An exception stops the host. Choose
    /// this for a separate worker program: <b>a service that keeps failing ends one replica after the other, until none is left.</b> A
    /// process with a node refuses it.
    /// </remarks>
    Exit = 2,
}
