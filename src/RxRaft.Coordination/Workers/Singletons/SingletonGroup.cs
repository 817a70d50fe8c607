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

    public IProxyTarget Add(SingletonRegistration added)
    {
        if (Registrations.Find(one => one.CanRestart != added.CanRestart) is { } other)
            throw new InvalidOperationException($"{other.Type.Name} and {added.Type.Name} run together under the name '{name}', but only "
                + "one of them can restart: set CanRestart for both or for neither, or give one a name of its own");

        Registrations.Add(added);
        return CreateTarget(added);
    }

    public void JoinAfterStart()
    {
        var checks = Registrations.Select(one => one.Options.HealthCheck).OfType<string>().Distinct();
        var check = Workers.Services.HealthChecks.Combine([.. checks]);
        var application = services.GetRequiredService<IHostEnvironment>().ApplicationName;
        var program = ProgramLabel.Create(application, Registrations.Select(one => one.Type));
        Process.Work.Expect(Id.Name);
        Lifetime.ApplicationStarted.Register(() =>
        {
            Workers.Services.Logger.StandsBy(name, check ?? "none");
            Member = Workers.Join(Id.Name, partitions: 1, program, Configure);
            foreach (var work in CreateWork()) Member.Add(work);
            WarnOfOtherProgram(Member);
        });

        void Configure(WorkOptions options) => (options.HealthCheck, options.StartsOnce) = (check, !Registrations[0].CanRestart);
    }

    protected abstract IProxyTarget CreateTarget(SingletonRegistration added);

    protected abstract IEnumerable<PartitionWork> CreateWork();

    /// <remarks>One look is enough: of two programs, the one that joins later sees the other.</remarks>
    private void WarnOfOtherProgram(WorkerGroup own) => own.Members
        .Where(members => members.Contains(own.Self))
        .Take(1)
        .SelectMany(members => members.Where(other => !ProgramLabel.IsSameProgram(own.Self.Value, other.Value)).Take(1))
        .Subscribe(
            other => Workers.Services.Logger.NameIsShared(name, own.Self.Value, other.Value.ReplaceLineEndings(" ")),
            onError: _ => { });     // the member logs why it cannot join
}
