using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Opens connections to one host: for nodes, remote clients, probes and the tool. Its steps need no thread pool.</summary>
/// <remarks>
/// Each connection is an <see cref="AddressRace{T}"/>. The dialer keeps what one race leaves to the next: the lookups, and the address
/// that has worked. Use it on its thread.
/// </remarks>
/// <param name="timeout">The limit for each lookup, and for all steps with one IP address.</param>
internal sealed class Dialer(TransportPlatform platform, SocketThread thread, TimeSpan timeout)
{
    private readonly Dictionary<DnsEndPoint, Lookup> lookups = [];

    public TransportPlatform Platform => platform;

    public SocketThread Thread => thread;

    public TimeSpan Timeout => timeout;

    /// <summary>For how long the answer to a lookup is used again.</summary>
    public TimeSpan LookupLifetime { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The address of the latest connection. It is tried first, if the name still has it.</summary>
    public IPEndPoint? LastWorking { get; set; }

    /// <summary>Opens a single connection, on a thread that ends afterwards. Can be called from any thread.</summary>
    /// <inheritdoc cref="ConnectAsync"/>
    public static async Task<T> ConnectOnceAsync<T>(
        EndPoint address, TransportPlatform platform, TimeSpan timeout, Func<OutboundSocket, CancellationToken, Task<T>> handshake,
        CancellationToken cancellationToken) where T : class, IDisposable
    {
        using var thread = new SocketThread("raft dialer");
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var race = new AddressRace<T>(new(platform, thread, timeout), address, handshake);
        try
        {
            return await thread.Run(() => race.RunAsync(ended.Token)).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await thread.Run(race.WaitForStepsAsync).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the first connection whose handshake succeeds.</summary>
    /// <param name="address">An IP address or a name, with the port.</param>
    /// <param name="handshake">Turns a connected socket into the result, which then owns it.</param>
    /// <param name="cancellationToken">Ends all steps, also those that still run after the result.</param>
    /// <exception cref="ConnectFailedException">No address has led to a connection.</exception>
    public Task<T> ConnectAsync<T>(
        EndPoint address, Func<OutboundSocket, CancellationToken, Task<T>> handshake, CancellationToken cancellationToken)
        where T : class, IDisposable => new AddressRace<T>(this, address, handshake).RunAsync(cancellationToken);

    /// <summary>Shares a running or recent lookup between the races.</summary>
    /// <remarks>Each lookup needs a thread. And if the name server is slower than the timeout, a later race can use its answer.</remarks>
    public Task<IPAddress[]> ResolveAsync(DnsEndPoint name)
    {
        Forget(lookup => lookup.Age >= LookupLifetime);
        if (!lookups.TryGetValue(name, out var lookup)) lookups[name] = lookup = new(platform.Resolve(name));
        return lookup.Result;
    }

    /// <summary>Lets the next race ask the name server again.</summary>
    public void ForgetAnswers() => Forget(lookup => lookup.Result.IsCompleted);

    private void Forget(Func<Lookup, bool> isSelected)
    {
        foreach (var name in lookups.Keys.Where(name => isSelected(lookups[name])).ToList()) lookups.Remove(name);
    }

    private sealed class Lookup(Task<IPAddress[]> result)
    {
        private readonly Task<long> answeredAt = result.ContinueWith(
            static _ => Stopwatch.GetTimestamp(),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

        public Task<IPAddress[]> Result => result;

        /// <summary>The time since the answer; null before it.</summary>
        public TimeSpan? Age => answeredAt.IsCompleted ? Stopwatch.GetElapsedTime(answeredAt.Result) : null;
    }
}
