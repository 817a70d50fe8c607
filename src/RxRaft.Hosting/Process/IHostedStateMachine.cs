using System.Diagnostics.CodeAnalysis;

namespace RxRaft.Hosting;

/// <summary>A state machine that works only together with other services of its node.</summary>
[Experimental("RXRAFT002")]
public interface IHostedStateMachine
{
    /// <summary>Says what is missing and how to add it; null if nothing is. Called once, before the node starts.</summary>
    /// <param name="services">The services of the host. If something is missing, the host does not start.</param>
    string? FindMissingService(IServiceProvider services);
}
