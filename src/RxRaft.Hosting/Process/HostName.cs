namespace RxRaft.Hosting;

/// <summary>The name of the computer on which the service runs. Tests replace it.</summary>
/// <param name="Name">In Kubernetes, the name of the pod.</param>
internal sealed record HostName(string Name);
