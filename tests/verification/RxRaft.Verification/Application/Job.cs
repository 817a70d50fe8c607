using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>One piece of background work in one start of a process.</summary>
internal sealed class Job(Shop shop, IServiceProvider services, CancellationToken stopping)
{
    private readonly int start = services.GetRequiredService<SwarmProcess>().StartCount;
    private readonly TimeProvider time = services.GetRequiredService<TimeProvider>();
    private readonly IHostApplicationLifetime lifetime = services.GetRequiredService<IHostApplicationLifetime>();
    private string? lastError;

    public SwarmProcess Process { get; } = services.GetRequiredService<SwarmProcess>();

    public CancellationToken Stopping => stopping;

    public bool IsAlive => Process.StartCount == start && Process.IsRunning;

    public bool IsStopping => lifetime.ApplicationStopping.IsCancellationRequested;

    /// <summary>When it has last got something done.</summary>
    public TimeSpan ServedAt { get; set; }

    public bool HasWaitedFor(double seconds) => shop.Swarm.Now - ServedAt > TimeSpan.FromSeconds(seconds);

    public T Get<T>() where T : notnull => services.GetRequiredService<T>();

    /// <summary>A cancellation ends the wait without an exception.</summary>
    public async Task WaitAsync(double seconds, CancellationToken cancellationToken) =>
        await Task.Delay(TimeSpan.FromSeconds(seconds), time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Waits for a request, which must end within a time whatever the cluster does. Pauses of the process do not count.</summary>
    public async Task<T> EndsWithinAsync<T>(double seconds, Task<T> request)
    {
        const double Step = 4;
        var waited = 0.0;
        using var watch = time.CreateTimer(OnStep, state: null, TimeSpan.FromSeconds(Step), TimeSpan.FromSeconds(Step));
        return await request;

        void OnStep(object? _)
        {
            if (!shop.Store.WasPaused(Process)) waited += Step;
            shop.Swarm.Assert("requests end in time", waited <= seconds + Step, $"{Process} has waited {waited} s for a {typeof(T).Name}");
        }
    }

    /// <summary>Runs work with a token that is cancelled when the host stops, or the shop becomes idle.</summary>
    public async Task RunUntilIdleAsync(Func<CancellationToken, Task> work)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var watch = time.CreateTimer(CancelIfIdle, state: null, TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(3));
        try
        {
            await work(end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // That is its normal end.
        }

        void CancelIfIdle(object? _)
        {
            if (shop.IsIdle) end.Cancel();
        }
    }

    /// <summary>Repeats work with pauses, also after the exceptions that the guides announce for an outage.</summary>
    public Task RepeatAsync(double pauseSeconds, Func<CancellationToken, Task> work) => RunUntilIdleAsync(async end =>
    {
        for (; !end.IsCancellationRequested; await WaitAsync(pauseSeconds, end))
        {
            try
            {
                await work(end);
            }
            catch (Exception failure) when (IsAnnounced(failure))
            {
                lastError = failure.Message;
            }
            catch (Exception failure) when (failure.GetBaseException() is InvariantViolationException)
            {
                return;     // the node has halted, which the swarm reports
            }
            catch (Exception failure) when (!IsStopping && !end.IsCancellationRequested)
            {
                shop.Swarm.Assert("work gets no unexpected error", false, $"{Process}: {failure.GetType().Name}: {failure.Message}");
            }
        }
    });

    public override string ToString() => lastError is null ? Process.Name : $"{Process} (last error: {lastError})";

    private static bool IsAnnounced(Exception failure) =>
        failure is RaftRequestException or CommandStreamException or StoreException or StoreTimeoutException;
}
