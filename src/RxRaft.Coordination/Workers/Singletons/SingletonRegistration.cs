using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>One singleton service, as it was added.</summary>
/// <param name="Type">Null if a factory or an instance was registered, which need not declare it.</param>
/// <param name="Name">Null for that of the application.</param>
/// <param name="Resolve">Gets the scope of the instance.</param>
internal sealed record SingletonRegistration(
    Type? Type, string? Name, OnLeaseLost OnLeaseLost, WorkOptions Options, Func<IServiceProvider, IHostedService> Resolve)
{
    /// <summary>The name of its class, for messages and for the label of a replica.</summary>
    public string Subject => Type?.Name ?? "A hosted service from AddSingletonServices";

    public bool HasSameOptions(SingletonRegistration other) => OnLeaseLost == other.OnLeaseLost
        && (Options.HealthCheck, Options.ProgressTimeout) == (other.Options.HealthCheck, other.Options.ProgressTimeout);
}
