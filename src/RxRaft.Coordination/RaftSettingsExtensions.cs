using System.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RxRaft;
using RxRaft.Coordination;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds replicated settings to a node or a client.</summary>
public static class RaftSettingsExtensions
{
    /// <summary>Makes the settings of the cluster the last source of the configuration, and adds <see cref="RaftSettings"/>.</summary>
    /// <param name="builder">From <c>AddRaft</c> or <c>AddRaftClient</c>. Every node must add the settings.</param>
    /// <param name="sections">The only sections, such as <c>Limits</c>, that the cluster may override here. By default all.</param>
    /// <param name="configuration">The configuration that gets the source. By default the host's <see cref="IConfiguration"/>.</param>
    /// <param name="startTimeout">
    /// How long the start of the host waits for the current settings. By default there is no limit. After the timeout, the host starts with
    /// the settings of any reachable node, which may be old. If no node answers, the host starts with its local configuration only.
    /// </param>
    /// <exception cref="InvalidOperationException">The services already contain settings.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is negative, or longer than a day.</exception>
    /// <remarks>
    /// The cluster refuses a change that the options of a node reject. If the options of a running process reject a change, the process
    /// keeps its values and reports the rejection. Its health check <c>raft-settings</c>, with the tag <c>ready</c>, is then degraded, as
    /// it is during an outage. A starting process takes the current values, or fails if its options reject them. Listeners run outside the
    /// node, one change at a time. If changes follow each other quickly, a process may get only the last one. With
    /// <c>RaftSettings:Ignore=true</c> in its local configuration, a process takes no settings from the cluster.
    /// The cluster always refuses the sections <c>AllowedHosts</c>, <c>Authentication</c>, <c>ForwardedHeaders_Enabled</c>,
    /// <c>Http_Ports</c>, <c>Https_Port</c>, <c>Https_Ports</c>, <c>Kestrel</c>, <c>Raft</c>, <c>RaftClient</c>, <c>RaftSettings</c> and
    /// <c>Urls</c>, and everything in <c>Logging</c> except the levels.
    /// <para>
    /// This method replaces the default <see cref="IOptionsFactory{TOptions}"/>, so that options see whole changes, and the default
    /// <see cref="IOptionsMonitor{TOptions}"/>, so that a reload of the settings never makes options throw. It also replaces the default
    /// <see cref="IOptions{TOptions}"/>, so that options which are read before the start still get the settings, and never keep the values
    /// of a change that was only being validated.
    /// </para>
    /// </remarks>
    public static RaftBuilder AddSettings(
        this RaftBuilder builder, string[]? sections = null, IConfigurationManager? configuration = null, TimeSpan? startTimeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (startTimeout < TimeSpan.Zero || startTimeout > TimeSpan.FromDays(1))
            throw new ArgumentOutOfRangeException(nameof(startTimeout), startTimeout, "Use up to a day, or null to wait without a limit");

        var services = builder.Services;
        if (services.Any(service => service.ServiceType == typeof(RaftSettings)))
            throw new InvalidOperationException("AddSettings was called twice: an application has the settings of one cluster");

        services.AddSingleton(provider => CreateSource(sections ?? [], FindManager(provider, configuration)));
        services.AddOptions().AddTransient(typeof(OptionsCreator<>));
        ReplaceDefault(services, ServiceDescriptor.Transient(typeof(IOptionsFactory<>), typeof(SettingsOptionsFactory<>)));
        ReplaceDefault(services, ServiceDescriptor.Singleton(typeof(IOptionsMonitor<>), typeof(SettingsOptionsMonitor<>)));
        ReplaceDefault(services, ServiceDescriptor.Singleton(typeof(IOptions<>), typeof(SettingsOptions<>)));
        services.AddSingleton(provider => new SettingsValidator(provider, services, provider.GetRequiredService<SettingsProvider>()));
        services.AddSingleton(provider => new SettingsCalls(GetClient(provider), GetValidator(provider), CreateLogger(provider)));
        services.AddSingleton<SettingsProgress>();
        services.AddSingleton(provider =>
            new RaftSettings(GetClient(provider), GetCalls(provider), GetProgress(provider), provider.GetRequiredService<RaftProcess>()));
        services.AddSingleton(provider => CreateLoader(provider, configuration, startTimeout));
        services.AddHostedService(provider => provider.GetRequiredService<SettingsLoader>());
        services.AddHealthChecks().AddCheck<SettingsLoader>("raft-settings", HealthStatus.Unhealthy, ["ready"]);
        return builder.AddStateMachine(
            provider => new SettingsStateMachine((state, call, client) => GetCalls(provider).Answer(state, call, client)),
            settings => settings.ServeClients(), addToVoter: (voter, _) => voter.AddSettings());
    }

    /// <summary>Leaves an implementation that the application has chosen.</summary>
    private static void ReplaceDefault(IServiceCollection services, ServiceDescriptor replacement)
    {
        var inForce = services.Last(service => service.ServiceType == replacement.ServiceType && !service.IsKeyedService);
        var defaults = new ServiceCollection().AddOptions();
        var isDefault = defaults.Any(usual => usual.ServiceType == inForce.ServiceType
            && usual.ImplementationType == inForce.ImplementationType && usual.Lifetime == inForce.Lifetime);
        if (isDefault) services[services.IndexOf(inForce)] = replacement;
    }

    private static SettingsCalls GetCalls(IServiceProvider services) => services.GetRequiredService<SettingsCalls>();

    private static SettingsProgress GetProgress(IServiceProvider services) => services.GetRequiredService<SettingsProgress>();

    private static ILogger CreateLogger(IServiceProvider services) =>
        services.GetRequiredService<ILoggerFactory>().CreateExceptionSafeLogger(LogMessages.HostingCategory);

    private static SettingsValidator GetValidator(IServiceProvider services) => services.GetRequiredService<SettingsValidator>();

    private static IRaftClient<SettingsState> GetClient(IServiceProvider services) =>
        services.GetRequiredService<IRaftClient<SettingsState>>();

    private static IConfigurationManager? FindManager(IServiceProvider services, IConfigurationManager? chosen) =>
        chosen ?? services.GetService<IConfiguration>() as IConfigurationManager;

    /// <remarks>It joins the configuration before any options are created, so that it learns which keys they read.</remarks>
    private static SettingsProvider CreateSource(string[] sections, IConfigurationManager? configuration)
    {
        var source = new SettingsProvider(sections);
        configuration?.Add(source);
        return source;
    }

    private static SettingsLoader CreateLoader(IServiceProvider services, IConfigurationManager? configuration, TimeSpan? startTimeout)
    {
        configuration = FindManager(services, configuration) ?? throw new InvalidOperationException(
            "The configuration of this host takes no further source: use Host.CreateApplicationBuilder or WebApplication.CreateBuilder, "
            + "or pass a ConfigurationManager to AddSettings and bind your options to that manager");
        var provider = services.GetRequiredService<SettingsProvider>();
        if (configuration.Sources[^1] != provider) configuration.Add(provider);     // the application has added a source since

        var process = services.GetRequiredService<RaftProcess>();
        var logger = CreateLogger(services);
        return new(GetClient(services), provider, GetValidator(services), GetCalls(services), GetProgress(services), process, logger)
        {
            StartTimeout = startTimeout,
            IsSwitchedOff = ReadSwitch(TypedText.Unwrap(configuration[SettingsKeys.IgnoreSwitch] ?? "")),
        };
    }

    private static bool ReadSwitch(string text) => text is not ""
        && (bool.TryParse(text, out var isOn) ? isOn : throw new InvalidOperationException(
            $"{SettingsKeys.IgnoreSwitch} is '{text}': use true or false"));
}
