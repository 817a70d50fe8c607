using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>The singleton services with one name. Their process is a member of a group of workers with one partition.</summary>
internal abstract class SingletonGroup(IServiceProvider services, string name)
{
    public const string Prefix = "service:";

    /// <summary>The classes of its services.</summary>
    public abstract IEnumerable<Type> ServiceTypes { get; }

    protected string Name => name;

    protected IServiceProvider Services => services;

    protected RaftWorkers Workers { get; } = services.GetRequiredService<RaftWorkers>();

    protected IProcessEnvironment Process { get; } = services.GetRequiredService<IProcessEnvironment>();

    protected IHostApplicationLifetime Lifetime { get; } = services.GetRequiredService<IHostApplicationLifetime>();

    /// <summary>In the order of the host.</summary>
    protected List<SingletonRegistration> Registrations { get; } = [];

    /// <summary>Null until the host has started.</summary>
    protected WorkerGroup? Member { get; private set; }

    protected WorkId Id => new(Prefix + name);

    private IEnumerable<string> ServiceNames => ServiceTypes.Select(SingletonRegistration.FormatClass).Distinct();

    public IProxyTarget Add(SingletonRegistration added)
    {
        if (Registrations.Find(one => one.OnLeaseLost != added.OnLeaseLost) is { } other)
            throw new InvalidOperationException($"The singleton services named '{name}' run together, but differ in OnLeaseLost. "
                + $"{other.Subject} has {other.OnLeaseLost}. {added.Subject} has {added.OnLeaseLost}. Make the same choice for both, or "
                + "give one a name of its own");

        Registrations.Add(added);
        return CreateTarget(added);
    }

    public void JoinAfterStart()
    {
        var checks = Registrations.Select(one => one.Options.HealthCheck).OfType<string>().Distinct();
        var check = Workers.Services.HealthChecks.Combine([.. checks]);
        var application = services.GetRequiredService<IHostEnvironment>().ApplicationName;
        var program = ProgramLabel.Create(application, ServiceNames);
        Process.Work.Expect(Id.Name);
        Lifetime.ApplicationStarted.Register(() =>
        {
            Workers.Services.Logger.StandsBy(name, check ?? "none");
            Member = Workers.Join(Id.Name, partitions: 1, program, Configure);
            foreach (var work in CreateWork()) Member.Add(work);
            WatchActiveReplica(Member);
        });

        void Configure(WorkOptions options) => (options.HealthCheck, options.StartsOnce) = (check, this is StartOnceGroup);
    }

    protected abstract IProxyTarget CreateTarget(SingletonRegistration added);

    protected abstract IEnumerable<PartitionWork> CreateWork();

    /// <summary>Reports the services of this replica that run nowhere, because the active replica does not have them.</summary>
    private void WatchActiveReplica(WorkerGroup own) => own.Owners
        .Select(owners => owners is [var active] ? DescribeMissingServices(active.Owner.Value) : null)
        .DistinctUntilChanged()
        .Subscribe(Report, onError: _ => { });      // the member logs why it cannot join

    private string? DescribeMissingServices(string active) =>
        string.Join(", ", ServiceNames.Where(service => ProgramLabel.Lacks(active, service))) is { Length: > 0 } missing
            ? $"These singleton services run nowhere: {missing}. The active replica for the name '{name}' has only "
                + $"'{active.ReplaceLineEndings(" ")}'. Unless a rollout is replacing that replica, give them a name of their own"
            : null;

    private void Report(string? problem)
    {
        Workers.SetProblem(Id.Name, problem);
        if (problem is not null) Workers.Services.Logger.ServicesRunNowhere(problem);
    }
}
