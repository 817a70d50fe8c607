using System.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Adds replicated settings to a node or a client.</summary>
public static class RaftSettingsExtensions
{
    /// <summary>Makes the settings of the cluster the last source of the configuration, and adds <see cref="RaftSettings"/>.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>. Every node must add the settings.</param>
    /// <param name="sections">The only sections, such as <c>Limits</c>, that the cluster may override here. By default all.</param>
    /// <param name="configuration">Gets the source. By default the <see cref="IConfiguration"/> of the host.</param>
    /// <exception cref="InvalidOperationException">The services already contain settings.</exception>
    /// <remarks>
    /// The host starts its hosted services only when it has the current settings, so it waits for a quorum. Options are bound from whole
    /// changes, and keep their values if a change is invalid for them. The check <c>raft-settings</c>, with the tag <c>ready</c>, is then
    /// degraded, as it is during an outage. Listeners run outside the node, one change at a time.
    /// </remarks>
    public static TBuilder AddSettings<TBuilder>(
        this TBuilder builder, string[]? sections = null, IConfigurationManager? configuration = null)
        where TBuilder : RaftClusterBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        if (services.Any(service => service.ServiceType == typeof(RaftSettings)))
            throw new InvalidOperationException("AddSettings was called twice: an application has the settings of one cluster");

        services.AddSingleton(_ => new SettingsProvider(sections ?? []));
        services.AddTransient(typeof(IOptionsFactory<>), typeof(SettingsOptionsFactory<>));
        services.AddSingleton(provider => new RaftSettings(GetClient(provider)));
        services.AddSingleton(provider => CreateLoader(provider, configuration));
        services.AddHostedService(provider => provider.GetRequiredService<SettingsLoader>());
        services.AddHealthChecks().AddCheck<SettingsLoader>("raft-settings", HealthStatus.Unhealthy, ["ready"]);
        return builder.AddPart(SettingsStateMachine.Part);
    }

    private static IRaftClient<SettingsState, SettingsCommand, SettingsResult> GetClient(IServiceProvider services) =>
        services.GetRequiredService<IRaftClient<SettingsState, SettingsCommand, SettingsResult>>();

    private static SettingsLoader CreateLoader(IServiceProvider services, IConfigurationManager? configuration)
    {
        configuration ??= services.GetService<IConfiguration>() as IConfigurationManager ?? throw new InvalidOperationException(
            "The configuration of this host takes no further source: use Host.CreateApplicationBuilder or WebApplication.CreateBuilder, "
            + "or pass a ConfigurationManager to AddSettings and bind your options to that");
        var provider = services.GetRequiredService<SettingsProvider>();
        configuration.Add(provider);

        var logger = services.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory);
        return new(GetClient(services), provider, services.GetRequiredService<RaftProcess>(), logger);
    }
}
