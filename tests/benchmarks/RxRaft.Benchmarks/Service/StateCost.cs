using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>Measures how speed, memory and the time of a restart depend on the size of the bank.</summary>
internal static class StateCost
{
    /// <summary>The numbers of accounts.</summary>
    private static readonly int[] Sizes = [1_000, 100_000, 1_000_000];

    private static readonly Cli.Option<int?> AccountsOption = CreateNumber<int>("--accounts", "Only this size (1,000 to 1,000,000).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("state", "The example bank with more and more accounts.") { AccountsOption }.RunsAsync(async input =>
        {
            Console.WriteLine("| accounts | per second | p99 | live memory per node | peak | disk | restart |");
            Console.WriteLine("|---|---|---|---|---|---|---|");
            foreach (var accounts in input.GetValue(AccountsOption) is { } only ? [only] : Sizes)
                Console.WriteLine(await ServiceProcess.Create("state-turn", $"{accounts}").RunAsync());
        });

    public static Cli.Command CreateTurnCommand()
    {
        var accounts = new Cli.Argument<int>("accounts");
        return new Cli.Command("state-turn") { Hidden = true, Arguments = { accounts } }
            .RunsAsync(input => RunAsync(input.GetValue(accounts)));
    }

    private static async Task RunAsync(int accounts)
    {
        using var stop = new CancellationTokenSource();
        await using var bank = new HostedCluster<Accounts>(new Bank());
        await bank.StartAll();
        var leader = bank.LeaderClient;
        await CommitSample.RepeatAsync(accounts, DepositAsync);
        var sample = await CommitSample.MeasureAsync(() => DepositAsync(Random.Shared.Next(accounts)), 64, TimeSpan.FromSeconds(20));

        using var process = Process.GetCurrentProcess();
        var (peak, live) = (process.PeakWorkingSet64 / 3 >> 20, GC.GetTotalMemory(forceFullCollection: true) / 3 >> 20);
        var disk = bank.GetDiskBytes(bank.Leader) >> 20;
        var restart = await bank.RestartFollowerAsync();
        Console.WriteLine($"| {accounts:N0} | {sample.PerSecond:N0} | {sample.P99 / 1000:0.0} ms | {live} MiB | {peak} MiB | {disk} MiB "
            + $"| {restart.TotalSeconds:0.0} s |");

        Task DepositAsync(int number) => leader.ProposeAsync(new Deposit($"account-{number}", 1), stop.Token);
    }
}
