using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RxRaft.DistributedLock;
using RxRaft.Hosting;

namespace RxRaft.Verification.Workers;

/// <summary>The application: it works on its partitions, takes a lock in turns, and counts a setting up.</summary>
internal sealed class SimulatedWorker(
    WorkerRun run, Incarnation self, RaftWorkers workers, RaftLockProvider locks, RaftSettings settings,
    IOptionsMonitor<SimulatedWorker.Counter> counter, TimeProvider time, IHostApplicationLifetime lifetime) : IHostedService
{
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    private Task locking = Task.CompletedTask;

    private Judge Judge => run.Judge;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        CheckSetting(counter.CurrentValue);
        counter.OnChange(CheckSetting);

        var group = workers.Join("indexers", run.Partitions, self.Name);
        group.Members.Subscribe(members => self.Members = [.. members.Select(member => member.Value)]);
        if (run.Random.NextBool(0.3)) group.WhileOwner(Work).Subscribe();
        else _ = ReportFailureAsync(group.RunWhileOwnerAsync(WorkAsync, CancellationToken.None));

        if (run.UsesLocks) locking = ReportFailureAsync(TakeLocksAsync(lifetime.ApplicationStopping));
        _ = ReportFailureAsync(CountAsync(lifetime.ApplicationStopping));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => locking;

    private void CheckSetting(Counter seen)
    {
        Judge.Check(seen.Value == seen.Copy, "Changes of settings are whole", self.Name);
        Judge.Check(seen.Value >= self.Setting, Judge.CurrentSettings, $"{self.Name} sees {seen.Value} after {self.Setting}");
        self.Setting = seen.Value;
    }

    private IObservable<int> Work(OwnedPartition partition)
    {
        var work = new Ownership(self, partition.Number, partition.FencingToken);
        Judge.Begin(work);
        return Observable.Never<int>().Finally(() => Judge.End(work));
    }

    private Task WorkAsync(OwnedPartition partition, CancellationToken stop) =>
        WorkAsync(new(self, partition.Number, partition.FencingToken), Timeout.InfiniteTimeSpan, stop);

    private async Task WorkAsync(Ownership work, TimeSpan duration, CancellationToken stop)
    {
        Judge.Begin(work);
        await Task.Delay(duration, time, stop).ConfigureAwait(Quietly);
        await Task.Delay(run.Random.NextBetween(TimeSpan.Zero, WorkerRun.MaxStopTime), time, CancellationToken.None);
        Judge.End(work);
    }

    private async Task TakeLocksAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await using var handle = await locks.CreateLock("invoices").AcquireAsync(cancellationToken: stopping);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, stopping);
            var duration = WorkerRun.Lifetime * (run.HasFaults ? run.Random.NextBetween(0, 2) : 0.1);
            if (!stop.IsCancellationRequested) await WorkAsync(new(self, Judge.LockedResource, handle.FencingToken), duration, stop.Token);
            self.LocksTaken++;
        }
    }

    private async Task CountAsync(CancellationToken stopping)
    {
        while (run.HasFaults)
        {
            var (known, next) = (self.Setting, self.Setting + 1);
            var change = new SettingsChange().If("Counter:Value", known == 0 ? null : $"{known}");
            var attempt = settings.ChangeAsync(change.Set("Counter:Value", $"{next}").Set("Counter:Copy", $"{next}"), stopping);
            await ((Task)attempt).ConfigureAwait(Quietly);
            if (attempt.IsCompletedSuccessfully && await attempt) Judge.OnSettingWritten(next);
            await Task.Delay(WorkerRun.Lifetime * run.Random.NextBetween(0.5, 3), time, stopping);
        }
    }

    private async Task ReportFailureAsync(Task task)
    {
        await task.ConfigureAwait(Quietly);
        Judge.Check(!task.IsFaulted, "The application gets no error", $"{self.Name}: {task.Exception?.InnerException}");
    }

    /// <summary>Two settings that always change together.</summary>
    internal sealed class Counter
    {
        public int Value { get; set; }

        public int Copy { get; set; }
    }
}
