using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>Ends a silo's use of the tables: when they have lost data, and when the silo stops without a quorum. Thread-safe.</summary>
/// <remarks>
/// A cluster that was wiped, recovered or restored has an older membership table, or none. New silos then do not know the running ones,
/// and activate their grains a second time. So the running ones stop, as if they had been declared dead.
/// </remarks>
internal sealed class SiloGuard : IDisposable
{
    private readonly IRaftNode? node;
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
        IRaftClient<OrleansState> client, ClusterAccess access, IServiceProvider services,
        IOptions<ClusterMembershipOptions> membership, IFatalErrorHandler fatalErrors,
        IHostApplicationLifetime lifetime, ILogger<SiloGuard> logger)
    {
        (this.fatalErrors, this.membership, this.logger, stopping) = (fatalErrors, membership.Value, logger, lifetime.ApplicationStopping);
        onStopping = stopping.Register(() => LimitStatusUpdates(access.RequestTimeout));
        onStopped = lifetime.ApplicationStopped.Register(() => TryRefuse("The silo has stopped"));      // its process may keep running
        node = access.Node is null ? null : services.GetRequiredService<IRaftNode>();
        observation = RaftClient.Find(client) is { } remote
            ? IdentityWatch.Start(remote, CheckIdentity)
            : IdentityWatch.Start(node!, access.Node!, CheckIdentityOnceUsed);
    }

    /// <summary>Why all requests fail from now on; null while they are sent.</summary>
    public string? Refusal => Volatile.Read(ref refusal);

    /// <summary>The node of this process; null if it uses the tables remotely.</summary>
    public NodeId? Node => node?.Id;

    /// <summary>Sends a request, and checks that its answer is not older than any that had arrived before.</summary>
    /// <exception cref="OrleansException">The silo does not use the cluster any more.</exception>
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
        catch (RaftRequestException failure) when (stopping.IsCancellationRequested && failure.Failure != RequestFailure.Rejected)
        {
            LimitStatusUpdates(TimeSpan.FromMilliseconds(1));
            if (TryRefuse("The silo is stopping, and the Raft cluster has no quorum")) logger.StoppingWithoutQuorum();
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

    /// <summary>A silo that still waits for its first answer has no grains. Its node logs why the new cluster rejects it.</summary>
    private void CheckIdentityOnceUsed(ClusterIdentity current)
    {
        if (Volatile.Read(ref revision) > 0) CheckIdentity(current);
    }

    private void CheckIdentity(ClusterIdentity current)
    {
        var first = Interlocked.CompareExchange(ref identity, current.Value, 0);
        if (first != 0 && first != current.Value) throw StopSilo("was replaced by a new, recovered or restored one");
    }

    private OrleansException StopSilo(string change)
    {
        var reason = $"The Raft cluster {change} while this silo was running, so its grains could be active twice: restart the silo";

        // The handler of Orleans blocks, and then ends the process.
        if (TryRefuse(reason)) _ = Task.Run(() => fatalErrors.OnFatalException(this, reason), CancellationToken.None);
        return new(reason);
    }

    private bool TryRefuse(string reason) => Interlocked.CompareExchange(ref refusal, reason, null) is null;
}
