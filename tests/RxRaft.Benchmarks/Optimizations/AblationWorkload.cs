using System.Collections.Immutable;
using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>A row of <c>cluster</c> or of <c>service</c>, with a number of callers.</summary>
/// <param name="Kind">
/// Of <c>cluster</c>: <c>memory</c>, <c>disk</c>, and <c>large</c> for commands of 16 KB on disk. Of <c>service</c>: <c>bank</c>,
/// <c>keys</c>, and by a remote client <c>remote</c> and <c>read</c>.
/// </param>
internal sealed record AblationWorkload(string Kind, int Callers)
{
    private static readonly string[] RawKinds = ["memory", "disk", "large"], HostedKinds = ["bank", "keys", "remote", "read"];

    public bool IsHosted => HostedKinds.Contains(Kind);

    public static AblationWorkload Parse(string text)
    {
        string[] kinds = [.. RawKinds, .. HostedKinds];
        return text.Split(' ') is [var kind, var count] && kinds.Contains(kind) && int.TryParse(count, out var callers) && callers > 0
            ? new(kind, callers)
            : throw new UsageException($"A workload is one of {string.Join(", ", kinds)} and a number of callers, not '{text}'");
    }

    public override string ToString() => $"{Kind} {Callers}";

    /// <summary>Starts a new cluster for an experiment.</summary>
    /// <param name="experiment">Gets a function that makes calls for a given time, and returns their number per second.</param>
    public async Task<T> RunAsync<T>(Func<Func<TimeSpan, Task<double>>, Task<T>> experiment)
    {
        if (!IsHosted)
        {
            await using var cluster = await RxRaftCluster.StartAsync(Kind == "memory" ? StorageKind.Memory : StorageKind.Disk);
            return await experiment(duration => MeasureAsync(cluster, duration));
        }

        using var stop = new CancellationTokenSource();
        await using var bank = new HostedCluster<ImmutableDictionary<string, long>, Deposit, long>(new Bank(), BankQueries.Balance);
        await bank.StartAsync();
        await using var remote = bank.Connect();
        var leader = bank.Leader;
        var target = new CallTarget(Kind switch
        {
            "bank" => () => leader.ProposeAsync(Deposit.Draw(), stop.Token),
            "keys" => () => leader.ProposeAsync(Deposit.Draw(), $"{Guid.NewGuid()}", stop.Token),
            "remote" => () => remote.ProposeAsync(Deposit.Draw(), stop.Token),
            _ => () => remote.ReadAsync(BankQueries.Balance, Deposit.DrawAccount(), stop.Token),
        });
        return await experiment(duration => MeasureAsync(target, duration));
    }

    private async Task<double> MeasureAsync(IBenchmarkCluster cluster, TimeSpan duration)
    {
        var clock = Stopwatch.StartNew();
        var (calls, _) = await CommitSample.CommitAsync(cluster, Callers, duration, commandBytes: Kind == "large" ? 16 << 10 : 64);
        return calls / clock.Elapsed.TotalSeconds;
    }
}
