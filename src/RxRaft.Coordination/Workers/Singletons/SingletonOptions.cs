using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>The options of one call of <c>AddSingletonService</c>.</summary>
public sealed class SingletonOptions : WorkOptions
{
    /// <summary>
    /// Whether a new instance of the service may start in the same process. Default: null, which means false in a client. A process with a
    /// node must choose, because its exit costs the cluster a vote.
    /// </summary>
    /// <remarks>
    /// With false, the process ends when its ownership does. With true, the process continues: each ownership has a new instance in a new
    /// scope, and an exception restarts the service after 1 to 10 s, from the third in a row in another replica. Set true only if the
    /// service leaves nothing running when it has stopped, and closes nothing that it has injected. A swarm test tries that.
    /// </remarks>
    public bool? CanRestart { get; set; }

    internal bool IsSameAs(SingletonOptions other) =>
        (CanRestart, HealthCheck, ProgressTimeout) == (other.CanRestart, other.HealthCheck, other.ProgressTimeout);
}

/// <summary>One call of <c>AddSingletonService</c>.</summary>
/// <param name="Name">Null for that of the application.</param>
/// <param name="Resolve">Gets the scope of the instance.</param>
internal sealed record SingletonRegistration(
    Type Type, string? Name, SingletonOptions Options, Func<IServiceProvider, IHostedService> Resolve)
{
    public bool CanRestart => Options.CanRestart == true;
}
