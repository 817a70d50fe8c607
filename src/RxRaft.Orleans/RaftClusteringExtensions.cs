using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Messaging;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Storage;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.Orleans;

namespace Orleans.Hosting;

/// <summary>Lets Orleans keep its membership, reminders and small grain states in the Raft cluster of the application.</summary>
public static class RaftClusteringExtensions
{
    /// <summary>Tells <c>MapRaft</c> that the start of this process waits for a quorum. It has the same key.</summary>
    private const string SiloKey = "orleans-silo";

    /// <summary>Lets a silo keep its tables in a Raft cluster, as the state machine <c>orleans</c>.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="raft">From <c>AddRaft</c> in a voter, and from <c>AddRaftClient</c> in any other silo.</param>
    /// <remarks>
    /// Provides the membership table. It also provides the reminders and the default grain storage, unless the silo has other providers for
    /// them. The silo starts when all nodes have the state machine: see <c>AddOrleansTables</c>.
    /// </remarks>
    /// <exception cref="ArgumentException">The two builders belong to different applications.</exception>
    /// <exception cref="InvalidOperationException">The method was called before.</exception>
    public static ISiloBuilder UseRaftClustering(this ISiloBuilder builder, RaftBuilder raft)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        AddTableClient(services, raft);
        services.AddKeyedSingleton<RaftStateMachine>(SiloKey, OrleansStateMachine.Instance);
        services.AddSingleton<SiloGuard>().AddSingleton<IMembershipTable, RaftMembershipTable>();

        // A provider that is added later replaces ours. One that was added earlier must stay, too: it has the application's data.
        services.TryAddSingleton<IReminderTable, RaftReminderTable>();
        const string Default = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
        if (!services.Any(service => service.ServiceType == typeof(IGrainStorage) && Default.Equals(service.ServiceKey)))
            builder.AddRaftGrainStorage(Default);
        return builder.AddReminders();
    }

    /// <summary>Adds a provider for small grain states under a name, such as <c>PubSubStore</c>. Each name has its own states.</summary>
    /// <param name="builder">A silo that also calls <c>UseRaftClustering</c>.</param>
    /// <param name="name">The name by which grains choose the provider.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    /// <remarks>Uses the <see cref="IGrainStorageSerializer"/> with this name as its key, or else the silo's serializer.</remarks>
    public static ISiloBuilder AddRaftGrainStorage(this ISiloBuilder builder, string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Services.AddGrainStorage(name, (provider, _) => provider.GetService<TableClient>() is null
            ? throw new InvalidOperationException($"The grain storage '{name}' has no Raft cluster: call UseRaftClustering, too")
            : ActivatorUtilities.CreateInstance<RaftGrainStorage>(provider, name,
                provider.GetKeyedService<IGrainStorageSerializer>(name) ?? provider.GetRequiredService<IGrainStorageSerializer>()));
        return builder;
    }

    /// <summary>Lets a client find its gateways in a Raft cluster. While it starts, it waits for the first active silo.</summary>
    /// <param name="builder">The client.</param>
    /// <param name="raft">From <c>AddRaftClient</c>, or from <c>AddRaft</c> if the process has a node.</param>
    /// <exception cref="ArgumentException">The two builders belong to different applications.</exception>
    /// <exception cref="InvalidOperationException">The method was called before.</exception>
    public static IClientBuilder UseRaftClustering(this IClientBuilder builder, RaftBuilder raft)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddTableClient(builder.Services, raft);
        return builder;
    }

    private static void AddTableClient(IServiceCollection services, RaftBuilder raft)
    {
        ArgumentNullException.ThrowIfNull(raft);
        if (raft.Services != services)
            throw new ArgumentException("The cluster was added to other services: add it to those that Orleans uses", nameof(raft));
        if (services.Any(service => service.ServiceType == typeof(TableClient)))
            throw new InvalidOperationException("UseRaftClustering was called twice: remove one of the calls");

        raft.AddOrleansTables();
        services.AddMetrics().AddSingleton(ClusterAccess.Of).AddOptions<RaftClusteringOptions>().ValidateOnStart();
        services.AddSingleton<IValidateOptions<RaftClusteringOptions>>(provider =>
            new ClusteringOptionsValidator(provider.GetRequiredService<ClusterAccess>(), GetOrleansVersion()));
        services.AddSingleton<OrleansMetrics>().AddSingleton<TableClient>().AddSingleton<IGatewayListProvider, RaftGatewayListProvider>();
    }

    /// <summary>The other versions of the assembly have only the major number.</summary>
    private static Version GetOrleansVersion() => Version.Parse(string.Concat(typeof(IMembershipTable).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion
        .TakeWhile(character => char.IsAsciiDigit(character) || character == '.')).TrimEnd('.'));
}
