using System.Collections.Immutable;
using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures how speed, memory and the time of a restart depend on the size of the bank.</summary>
internal static class StateCost
{
    /// <summary>The numbers of accounts.</summary>
    public static readonly int[] Sizes = [1_000, 100_000, 1_000_000];

    private static readonly Cli.Option<int?> AccountsOption = CreateNumber<int>("--accounts", "Only this size (1,000 to 1,000,000).");
    private static readonly Cli.Option<bool> LimitOption = CreateFlag("--limit", "The same work with sockets and files, but without Raft.");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("state", "The README's bank with more and more accounts.") { AccountsOption, LimitOption }.RunsAsync(async input =>
        {
            Console.WriteLine("| accounts | per second | p99 | live memory per node | peak | restart |\n|---|---|---|---|---|---|");
            foreach (var accounts in input.GetValue(AccountsOption) is { } only ? [only] : Sizes)
                Console.WriteLine(await ServiceProcess.Create("state-turn", $"{accounts}", $"{input.GetValue(LimitOption)}").RunAsync());
        });

    public static Cli.Command CreateTurnCommand()
    {
        var (accounts, isLimit) = (new Cli.Argument<int>("accounts"), new Cli.Argument<bool>("limit"));
        return new Cli.Command("state-turn") { Hidden = true, Arguments = { accounts, isLimit } }.RunsAsync(input =>
        {
            ServiceProcess.RequireDefaultCollector();
            return input.GetValue(isLimit) ? RunWithoutRaftAsync(input.GetValue(accounts)) : RunAsync(input.GetValue(accounts));
        });
    }

    private static async Task RunAsync(int accounts)
    {
        using var stop = new CancellationTokenSource();
        await using var bank = new HostedCluster<ImmutableDictionary<string, long>, Deposit, long>(new Bank());
        await bank.StartAsync();
        var leader = bank.Leader;
        var cells = await MeasureAsync(accounts, deposit => leader.ProposeAsync(deposit, stop.Token));
        var restart = await bank.RestartFollowerAsync();
        Console.WriteLine($"{cells} {restart.TotalSeconds:0.0} s |");
    }

    private static async Task RunWithoutRaftAsync(int accounts)
    {
        await using var bank = await BankWithoutRaft.StartAsync();
        Console.WriteLine($"{await MeasureAsync(accounts, bank.CommitAsync)} |");
    }

    /// <returns>The cells of a row, except the last one.</returns>
    private static async Task<string> MeasureAsync(int accounts, Func<Deposit, Task> commit)
    {
        await CallTarget.RepeatAsync(accounts, DepositAsync);

        var sample = await CommitSample.MeasureAsync(
            new CallTarget(() => DepositAsync(Random.Shared.Next(accounts))), callers: 64, TimeSpan.FromSeconds(20));
        using var process = Process.GetCurrentProcess();
        var (peak, live) = (process.PeakWorkingSet64 / 3 >> 20, GC.GetTotalMemory(forceFullCollection: true) / 3 >> 20);
        return $"| {accounts:N0} | {sample.PerSecond:N0} | {sample.P99 / 1000:0.0} ms | {live} MB | {peak} MB |";

        Task DepositAsync(int number) => commit(new Deposit($"account-{number}", 1));
    }
}
