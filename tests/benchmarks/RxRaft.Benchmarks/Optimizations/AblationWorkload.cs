using System.Collections.Immutable;
using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>A row of <c>service</c>, with a number of callers.</summary>
/// <param name="Kind"><c>bank</c>, <c>keys</c>, and by a remote client <c>remote</c> and <c>read</c>.</param>
internal sealed record AblationWorkload(string Kind, int Callers)
{
    private static readonly string[] Kinds = ["bank", "keys", "remote", "read"];

    public static AblationWorkload Parse(string text)
    {
        return text.Split(' ') is [var kind, var count] && Kinds.Contains(kind) && int.TryParse(count, out var callers) && callers > 0
            ? new(kind, callers)
            : throw new UsageException($"A workload is one of {string.Join(", ", Kinds)} and a number of callers, not '{text}'");
    }

    public override string ToString() => $"{Kind} {Callers}";

    /// <summary>Starts a new cluster for an experiment.</summary>
    /// <param name="experiment">Gets a function that makes calls for a given time, and returns their number per second.</param>
    public async Task<T> RunAsync<T>(Func<Func<TimeSpan, Task<double>>, Task<T>> experiment)
    {
        using var stop = new CancellationTokenSource();
        await using var bank = new HostedCluster<Accounts>(new Bank());
        await bank.StartAll();
        await using var connection = bank.Connect();
        var remote = connection.GetClient<Accounts>();
        var leader = bank.LeaderClient;
        Func<Task> call = Kind switch
        {
            "bank" => () => leader.ProposeAsync(Deposit.Draw(), stop.Token),
            "keys" => () => leader.ProposeAsync(Deposit.Draw(), $"{Guid.NewGuid()}", stop.Token),
            "remote" => () => remote.ProposeAsync(Deposit.Draw(), stop.Token),
            _ => () => remote.ReadAsync(Bank.Balance.For(Deposit.DrawAccount()), stop.Token),
        };
        return await experiment(duration => MeasureAsync(call, duration));
    }

    private async Task<double> MeasureAsync(Func<Task> call, TimeSpan duration)
    {
        var clock = Stopwatch.StartNew();
        var (calls, _) = await CommitSample.CallAsync(call, Callers, duration);
        return calls / clock.Elapsed.TotalSeconds;
    }
}
