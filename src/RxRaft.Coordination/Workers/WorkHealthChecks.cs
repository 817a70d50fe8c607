using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>Runs the health checks that work has named. All members in a process share the results of one check. Thread-safe.</summary>
internal sealed class WorkHealthChecks(IServiceProvider services, RaftProcess process)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Health checks have no timeout by default, and one whose database drops its packets may wait for many minutes.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, IObservable<bool>> verdicts = [];

    /// <param name="name">Null for none.</param>
    /// <exception cref="InvalidOperationException">No health check has this name.</exception>
    public void Require(string? name)
    {
        if (name is null || verdicts.ContainsKey(name)) return;

        var names = services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Select(one => one.Name).ToList();
        if (!names.Contains(name))
            throw new InvalidOperationException(
                $"There is no health check '{name}': add it after AddHealthChecks, or name one of {string.Join(", ", names)}");
    }

    /// <summary>Emits whether the process is healthy: as soon as that is known, and then at each change.</summary>
    public IObservable<bool> Observe(string name) => verdicts.GetOrAdd(name, one => Share([one]));

    /// <summary>Returns a name for a check that passes if all of these do; null if there are none.</summary>
    /// <inheritdoc cref="Require" path="/exception"/>
    public string? Combine(string[] names)
    {
        foreach (var name in names) Require(name);
        if (names is []) return null;

        var combined = string.Join(" or ", names);
        verdicts.TryAdd(combined, Share(names));
        return combined;
    }

    private IObservable<bool> Share(string[] names)
    {
        var latest = new BehaviorSubject<bool?>(null);
        return Observable
            .Create<bool>(observer =>
            {
                var stop = new CancellationDisposable();
                _ = process.Work.RunAsync(work: null, () => PollAsync(names, observer, stop.Token));
                return stop;
            })
            .StartWith(false)
            .Buffer(count: 2, skip: 1)
            .Select(bool? (pair) => pair.Contains(true))        // one bad result must not cancel a job that has run for an hour
            .DistinctUntilChanged()
            .Finally(() => latest.OnNext(null))                 // no later member may get an old result
            .Multicast(latest)
            .RefCount()
            .Where(verdict => verdict is not null)
            .Select(verdict => verdict is true);
    }

    private async Task PollAsync(string[] names, IObserver<bool> observer, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            observer.OnNext(await PassesAsync(names, stop).ConfigureAwait(false));
            await Task.Delay(Interval, process.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> PassesAsync(string[] names, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(MaxWait, process.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            var check = services.GetRequiredService<HealthCheckService>().CheckHealthAsync(one => names.Contains(one.Name), end.Token);
            return (await check.WaitAsync(end.Token).ConfigureAwait(false)).Status != HealthStatus.Unhealthy;
        }
        catch (Exception)
        {
            return false;       // it has not answered, or its factory has thrown. The service itself logs what a check throws.
        }
    }
}
