using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using RxRaft.Client;
using RxRaft.Hosting;

namespace RxRaft.Orleans;

/// <summary>Ends a silo's use of the group: when the group has lost data, and when the silo stops without a quorum. Thread-safe.</summary>
/// <remarks>
/// A group that was wiped, recovered or restored has an older membership table, or none. New silos then do not know the running ones, and
/// activate their grains a second time. So the running ones stop, as if they had been declared dead.
/// </remarks>
internal sealed class SiloGuard : IDisposable
{
    private readonly RaftGroup group;
    private readonly IFatalErrorHandler fatalErrors;
    private readonly ClusterMembershipOptions membership;
    private readonly ILogger logger;
    private readonly CancellationToken stopping;
    private readonly CancellationTokenRegistration onStopping, onStopped;
    private readonly IDisposable observation;
    private readonly Lock gate = new();
    private ulong identity, revision;
    private string? refusal;

    public SiloGuard(
        [FromKeyedServices(OrleansGroup.Key)] RaftGroup group, RemoteClient<OrleansState, OrleansCommand, Answer<bool>> client,
        IOptions<RxRaftClusteringOptions> options, IOptions<ClusterMembershipOptions> membership, IFatalErrorHandler fatalErrors,
        IHostApplicationLifetime lifetime, ILogger<SiloGuard> logger)
    {
        (this.fatalErrors, this.membership, this.logger, stopping) = (fatalErrors, membership.Value, logger, lifetime.ApplicationStopping);
        onStopping = stopping.Register(() => LimitStatusUpdates(options.Value.RequestTimeout));
        onStopped = lifetime.ApplicationStopped.Register(() => TryRefuse("The silo has stopped"));      // its process may keep running
        this.group = group;
        client.CheckClusterIdentity = CheckIdentity;

        // Orleans may send nothing for half a minute. An observation gets an answer, with the identity, after each reconnection.
        observation = client.Observe(OrleansQueries.Ping).Subscribe(_ => { }, _ => { });
    }

    /// <summary>Why all requests fail from now on; null while they are sent.</summary>
    public string? Refusal => Volatile.Read(ref refusal);

    /// <summary>Whether this process runs a node whose disk belongs to the group. Valid after the first answer.</summary>
    public bool HasDiskOfVoter =>
        group.NodeServices?.GetRequiredService<RaftNode>().Status.ClusterIdentity == Volatile.Read(ref identity);

    /// <summary>Sends a request, and checks that its answer is not older than any that had arrived before.</summary>
    /// <exception cref="OrleansException">The silo does not use the group any more.</exception>
    public async Task<Answer<T>> CheckAsync<T>(Func<Task<Answer<T>>> send)
    {
        if (Refusal is { } reason) throw new OrleansException(reason);

        var known = Volatile.Read(ref revision);
        try
        {
            var answer = await send().ConfigureAwait(false);
            if (answer.Revision < known) throw StopSilo($"has gone back from revision {known} to {answer.Revision}");

            lock (gate) Volatile.Write(ref revision, Math.Max(revision, answer.Revision));
            return answer;
        }
        catch (RaftRequestException failure) when (
            stopping.IsCancellationRequested && failure.Outcome is RequestOutcome.Unknown { TimeoutCause: not null })
        {
            LimitStatusUpdates(TimeSpan.FromMilliseconds(1));
            if (TryRefuse("The silo is stopping, and the Raft group has no quorum")) logger.StoppingWithoutQuorum();
            throw;
        }
    }

    public void Dispose()
    {
        observation.Dispose();
        onStopping.Dispose();
        onStopped.Dispose();
    }

    /// <summary>
    /// The last voter that stops has no quorum. Orleans would repeat its updates of the table for minutes, beyond the host's timeout. The
    /// only limit that it accepts is the one for joining, which it also applies to other silos unless that is turned off.
    /// </summary>
    private void LimitStatusUpdates(TimeSpan limit)
    {
        membership.EvictWhenMaxJoinAttemptTimeExceeded = false;
        membership.MaxJoinAttemptTime = limit;
    }

    private void CheckIdentity(ulong current)
    {
        var first = Interlocked.CompareExchange(ref identity, current, 0);
        if (first != 0 && first != current) throw StopSilo("was replaced by a new, recovered or restored one");
    }

    private OrleansException StopSilo(string change)
    {
        var reason = $"The Raft group {change} while this silo was running, so its grains could be active twice: restart the silo";

        // The handler of Orleans blocks, and then ends the process.
        if (TryRefuse(reason)) _ = Task.Run(() => fatalErrors.OnFatalException(this, reason), CancellationToken.None);
        return new(reason);
    }

    private bool TryRefuse(string reason) => Interlocked.CompareExchange(ref refusal, reason, null) is null;
}
