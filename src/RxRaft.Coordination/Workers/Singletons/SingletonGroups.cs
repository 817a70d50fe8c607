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
    /// <summary>Below <see cref="StartOnceGroup.ExitTime"/>. A handover that is not sent by then happens when the lease expires.</summary>
    private static readonly TimeSpan MaxExitDelay = TimeSpan.FromMilliseconds(200);

    private readonly IProcessEnvironment process = services.GetRequiredService<IProcessEnvironment>();
    private readonly SortedDictionary<string, SingletonGroup> groups = new(StringComparer.Ordinal);
    private readonly Queue<SingletonRegistration> unconstructed = new(SortByProxy(registration));
    private bool isDisposed;

    /// <remarks>In a test, its disposal hands the work over. What that needs is resolved before, and so is disposed afterwards.</remarks>
    public static SingletonGroups Create(IServiceProvider services) =>
        new(services, services.GetRequiredService<RaftWorkers>(), services.GetRequiredService<WorkerRegistration>());

    /// <summary>Called by each proxy, while the host constructs its hosted services in their order.</summary>
    public IProxyTarget AddNext()
    {
        var added = unconstructed.Peek();
        Validate(added);

        var name = added.Name;
        if (!groups.TryGetValue(name, out var group))
            group = groups[name] = added.OnLeaseLost == OnLeaseLost.Restart
                ? new RestartableGroup(services, name)
                : new StartOnceGroup(services, name);
        var target = group.Add(added);
        unconstructed.Dequeue();        // not earlier, so that another attempt to construct the proxy gets the same exception
        return target;
    }

    /// <remarks>They join after all hosted services have started, because one of those may migrate the database, or fail.</remarks>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var type in groups.Values.SelectMany(group => group.ServiceTypes)) services.RequireNotHosted(type);
        foreach (var group in groups.Values) group.JoinAfterStart();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <remarks>
    /// What the container disposes of after this object may still do the work, such as the connection to a broker. So the work is handed
    /// over in the last moment of the process. Handlers of that event run in their order, which is why this one is added so late.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, true)) return;

        var all = groups.Values.OfType<StartOnceGroup>().ToList();
        all.ForEach(group => group.Close());
        var ending = all.FindAll(group => group.EndsWithProcess);
        if (ending is not []) process.OnExit(() => ReleaseAsync(ending), MaxExitDelay);
        await ReleaseAsync(all.Except(ending)).ConfigureAwait(false);
    }

    public void Dispose() => _ = DisposeAsync().AsTask();

    /// <summary>Returns the services in the order of their proxies, and then those whose proxies are no longer registered.</summary>
    /// <remarks>Such a proxy is never constructed, unless a decorator has replaced its registration.</remarks>
    private static IEnumerable<SingletonRegistration> SortByProxy(WorkerRegistration registration) =>
        registration.Singletons.OrderBy(one => (uint)registration.Builder.Services.IndexOf(one.Proxy));

    private static Task ReleaseAsync(IEnumerable<StartOnceGroup> ended) => Task.WhenAll(ended.Select(group => group.ReleaseAsync()));

    private void Validate(SingletonRegistration added)
    {
        if (added.OnLeaseLost == OnLeaseLost.Exit && workers.Services.Host is not null)
            throw new InvalidOperationException($"{added.Subject} has OnLeaseLost.Exit in a process with a node, whose exit would cost the "
                + "cluster a vote. Move the service to a program with AddRaftClient. Or pass OnLeaseLost.Restart, if it can be stopped and "
                + "created again in one process");
        if (added.Type is not { } type) return;

        var collection = registration.Builder.Services;
        collection.RequireNotHosted(type);
        if (added.OnLeaseLost == OnLeaseLost.Exit) return;

        collection.RequireNewInstances(type);
        collection.RequireDependencies(type, services);
    }
}
