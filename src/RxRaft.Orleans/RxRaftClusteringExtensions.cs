using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Storage;
using RxRaft.Orleans;

namespace Orleans.Hosting;

/// <summary>Lets Orleans keep its membership, reminders and small grain states in a Raft group inside the silos.</summary>
public static class RxRaftClusteringExtensions
{
    /// <summary>The configuration section that is used if no other options are given.</summary>
    private const string DefaultSection = "RxRaft";

    /// <summary>Uses RxRaft in a silo, with the options from the configuration section <c>RxRaft</c>.</summary>
    /// <remarks>
    /// Provides the membership table. It also provides the reminders and the default grain storage, unless the silo has other providers for
    /// them. If the silo's name is that of a voter, the silo runs a node, which starts before it and stops after it.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The method was called before.</exception>
    public static ISiloBuilder UseRxRaftClustering(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.UseRxRaftClustering(builder.Configuration.GetSection(DefaultSection));
    }

    /// <summary>Uses RxRaft in a silo, with the options from a configuration section.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="section">Contains the properties of <see cref="RxRaftClusteringOptions"/>.</param>
    /// <inheritdoc cref="UseRxRaftClustering(ISiloBuilder)"/>
    public static ISiloBuilder UseRxRaftClustering(this ISiloBuilder builder, IConfiguration section) =>
        builder.UseRxRaftClustering(BindTo(section));

    /// <summary>Uses RxRaft in a silo, with options that are set in code.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <inheritdoc cref="UseRxRaftClustering(ISiloBuilder)"/>
    public static ISiloBuilder UseRxRaftClustering(this ISiloBuilder builder, Action<RxRaftClusteringOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        AddGroup(services, configure, provider => provider.GetRequiredService<IOptions<SiloOptions>>().Value.SiloName)
            .PostConfigure<IOptions<SiloOptions>>((options, silo) => options.Name ??= silo.Value.SiloName);
        services.AddSingleton<SiloGuard>().AddSingleton<IMembershipTable, RaftMembershipTable>();

        // A provider that is added later replaces ours. One that was added earlier must stay, too: it has the application's data.
        services.TryAddSingleton<IReminderTable, RaftReminderTable>();
        const string Default = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
        if (!services.Any(service => service.ServiceType == typeof(IGrainStorage) && Default.Equals(service.ServiceKey)))
            builder.AddRxRaftGrainStorage(Default);
        return builder.AddReminders();
    }

    /// <summary>Adds a provider for small grain states under a name, such as <c>PubSubStore</c>. Each name has its own states.</summary>
    /// <param name="builder">A silo that also calls <c>UseRxRaftClustering</c>.</param>
    /// <param name="name">The name by which grains choose the provider.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    /// <remarks>Uses the <see cref="IGrainStorageSerializer"/> with this name as its key, and otherwise that of the silo.</remarks>
    public static ISiloBuilder AddRxRaftGrainStorage(this ISiloBuilder builder, string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Services.AddGrainStorage(name, (provider, _) => provider.GetService<OrleansGroup>() is null
            ? throw new InvalidOperationException($"The grain storage '{name}' has no Raft group: call UseRxRaftClustering, too")
            : ActivatorUtilities.CreateInstance<RaftGrainStorage>(provider, name,
                provider.GetKeyedService<IGrainStorageSerializer>(name) ?? provider.GetRequiredService<IGrainStorageSerializer>()));
        return builder;
    }

    /// <summary>Lets a client find its gateways through RxRaft, with the options from the configuration section <c>RxRaft</c>.</summary>
    /// <remarks>The client must reach the voters at their addresses. While it starts, it waits for the first active silo.</remarks>
    /// <exception cref="InvalidOperationException">The method was called before.</exception>
    public static IClientBuilder UseRxRaftClustering(this IClientBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.UseRxRaftClustering(builder.Configuration.GetSection(DefaultSection));
    }

    /// <summary>Lets a client find its gateways through RxRaft, with the options from a configuration section.</summary>
    /// <param name="builder">The client.</param>
    /// <param name="section">Contains the properties of <see cref="RxRaftClusteringOptions"/>. That of the silos can be used.</param>
    /// <inheritdoc cref="UseRxRaftClustering(IClientBuilder)"/>
    public static IClientBuilder UseRxRaftClustering(this IClientBuilder builder, IConfiguration section) =>
        builder.UseRxRaftClustering(BindTo(section));

    /// <summary>Lets a client find its gateways through RxRaft, with options that are set in code.</summary>
    /// <param name="builder">The client.</param>
    /// <param name="configure">Sets the options. Called once.</param>
    /// <inheritdoc cref="UseRxRaftClustering(IClientBuilder)"/>
    public static IClientBuilder UseRxRaftClustering(this IClientBuilder builder, Action<RxRaftClusteringOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddGroup(builder.Services, configure, _ => null).PostConfigure(options => options.Name = null);
        return builder;
    }

    private static Action<RxRaftClusteringOptions> BindTo(IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return options => options.ReadFrom(section);
    }

    private static OptionsBuilder<RxRaftClusteringOptions> AddGroup(
        IServiceCollection services, Action<RxRaftClusteringOptions> configure, Func<IServiceProvider, string?> getSiloName)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = services.AddRaftGroup<RxRaftClusteringOptions, OrleansState, OrleansCommand, Answer<bool>>(
            OrleansGroup.Key, new OrleansStateMachine(), (node, _) => node.ServeClients(OrleansQueries.All));
        services.AddSingleton<IValidateOptions<RxRaftClusteringOptions>>(provider =>
            new ClusteringOptionsValidator(getSiloName(provider), GetOrleansVersion()));
        services.AddSingleton<OrleansMetrics>().AddSingleton<OrleansGroup>().AddSingleton<IGatewayListProvider, RaftGatewayListProvider>();
        return options.Configure(configure);
    }

    /// <summary>The other versions of the assembly have only the major number.</summary>
    private static Version GetOrleansVersion() => Version.Parse(string.Concat(typeof(IMembershipTable).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion
        .TakeWhile(character => char.IsAsciiDigit(character) || character == '.')).TrimEnd('.'));
}
