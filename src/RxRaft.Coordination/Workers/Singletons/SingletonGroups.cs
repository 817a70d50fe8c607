using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>Sorts the singleton services of a host by their names, and lets each name join its group of workers.</summary>
internal sealed class SingletonGroups(IServiceProvider services, RaftWorkers workers, WorkerRegistration registration)
    : IHostedService, IAsyncDisposable, IDisposable
{
    private readonly List<SingletonRegistration> pending = [.. registration.Singletons];
    private readonly SortedDictionary<string, SingletonGroup> groups = new(StringComparer.Ordinal);

    /// <remarks>Its disposal hands the work over. All that this needs is resolved before, and so is disposed afterwards.</remarks>
    public static SingletonGroups Create(IServiceProvider services)
    {
        var registration = services.GetRequiredService<WorkerRegistration>();
        foreach (var alias in registration.Builder.ClientAliases) _ = services.GetService(alias);
        return new(services, services.GetRequiredService<RaftWorkers>(), registration);
    }

    /// <summary>Called for each service while the host constructs its hosted services. A test may have removed some.</summary>
    public IProxyTarget Add(Type type)
    {
        var added = pending.First(one => one.Type == type);
        pending.Remove(added);
        Validate(added);

        var name = added.Name ?? services.GetRequiredService<IHostEnvironment>().ApplicationName;
        if (WorkerStateMachine.FindProblem(SingletonGroup.Prefix + name, partitions: 1, value: "").Case is string problem)
            throw new InvalidOperationException($"Pass a name to AddSingletonService: that of the application does not fit. {problem}");

        if (!groups.TryGetValue(name, out var group))
            group = groups[name] = added.CanRestart ? new RestartableGroup(services, name) : new StartOnceGroup(services, name);
        return group.Add(added);
    }

    /// <remarks>They join after all hosted services have started, because one of those may migrate the database, or fail.</remarks>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var added in registration.Singletons.Except(pending)) services.RequireNotHosted(added.Type);
        foreach (var group in groups.Values) group.JoinAfterStart();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(groups.Values.OfType<StartOnceGroup>().Select(group => group.ReleaseAsync())).ConfigureAwait(false);
        workers.Services.Host?.IsStopDeferred = false;
    }

    public void Dispose() => _ = DisposeAsync().AsTask();

    private void Validate(SingletonRegistration added)
    {
        if (added.Options.CanRestart is null && workers.Services.Host is not null)
            throw new InvalidOperationException($"{added.Type.Name} is a singleton service in a process with a node, so choose what a lost "
                + "lease does. Pass work => work.CanRestart = true if the service can be stopped and created again in one process. With "
                + "false, the process exits, and the cluster lacks its vote until it is back");

        var collection = registration.Builder.Services;
        collection.RequireNotHosted(added.Type);
        if (!added.CanRestart) return;

        collection.RequireNewInstances(added.Type);
        collection.RequireDependencies(added.Type, services);
    }
}
