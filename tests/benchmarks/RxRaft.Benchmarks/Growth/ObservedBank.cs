using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;

namespace RxRaft.Benchmarks;

/// <summary>Three nodes with the bank, and hosts in this process: 20 that observe its balances, and one that deposits.</summary>
internal sealed class ObservedBank(int accounts) : IDisposable
{
    private const int ObservingClients = 20, AccountStep = 7_919;

    private static readonly TimeSpan DepositInterval = TimeSpan.FromMilliseconds(10), MaxWait = TimeSpan.FromMinutes(2);

    private readonly List<IHost> hosts = [];
    private readonly CompositeDisposable subscriptions = [];
    private readonly ConcurrentQueue<double> delays = [];
    private readonly long[] balances = new long[accounts], sentAt = new long[accounts];
    private long[] seen = [];

    public WorkerServers Servers { get; } = new(hasBank: true);

    /// <summary>Starts the processes and opens the accounts, which also warms them up.</summary>
    public async Task StartAsync()
    {
        Servers.StartNodes();
        await Servers.WaitForLeaderAsync();
        while (hosts.Count <= ObservingClients)
        {
            var builder = Servers.CreateClientBuilder();
            builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft")).AddStateMachine(new Bank()).AddWorkers();
            hosts.Add(builder.Build());
            await hosts[^1].StartAsync();
        }

        var callers = new ParallelOptions { MaxDegreeOfParallelism = 16 };
        await Parallel.ForAsync(0, accounts, callers, async (account, _) => await DepositToAsync(account));
    }

    /// <summary>Replaces the observers with one for each of the first accounts, and waits for their values.</summary>
    /// <param name="viewSize">So many accounts are observed as one view.</param>
    public async Task ObserveAsync(RaftQuery<Accounts, string, long> query, int count, int viewSize = 1)
    {
        subscriptions.Clear();
        var latest = seen = new long[count];
        foreach (var (number, own) in Enumerable.Range(0, count).Chunk(viewSize).Index())
        {
            var bank = GetBank(number % ObservingClients);
            subscriptions.Add(own is [var only]
                ? bank.Observe(query.For($"a{only}")).Subscribe(balance => Show(only, balance))
                : bank.Observe(query.ForEach(own.Select(account => $"a{account}"))).Subscribe(values =>
                {
                    for (var i = 0; i < own.Length; i++) Show(own[i], values[i]);
                }));
        }

        await WaitUntilCurrentAsync();

        void Show(int account, long balance)
        {
            if (latest[account] != balance) delays.Enqueue(Stopwatch.GetElapsedTime(sentAt[account]).TotalMilliseconds);
            latest[account] = balance;
        }
    }

    /// <summary>Changes 100 observed balances a second.</summary>
    /// <returns>The median time from the call to the observer, in ms.</returns>
    public async Task<double> DepositAsync(int count)
    {
        delays.Clear();
        var deposits = Observable.Interval(DepositInterval).Take(count).Select(n => DepositToAsync((int)(n * AccountStep % seen.Length)));
        await Task.WhenAll(await deposits.ToArray());
        await WaitUntilCurrentAsync();
        return delays.Median(delay => delay);
    }

    /// <summary>Kills the leader while each observing client owns a partition, and then raises the bonus of all balances.</summary>
    /// <returns>The time until all observers have that change, and the number of partitions whose work was cancelled.</returns>
    public async Task<(double Seconds, int LostLeases)> KillLeaderAsync()
    {
        var (started, ended) = (0, 0);
        var work = Observable.Create<int>(_ =>
        {
            Interlocked.Increment(ref started);
            return () => Interlocked.Increment(ref ended);
        });
        var groups = hosts[..^1].ConvertAll(host => host.Services.GetRequiredService<RaftWorkers>().Join($"{Guid.NewGuid()}", 1));
        foreach (var group in groups) group.WhileOwner(_ => work).Subscribe();
        await WaitAsync(() => started == ObservingClients);
        var leader = await Servers.WaitForLeaderAsync();

        var clock = Stopwatch.StartNew();
        Servers.Kill(leader);
        for (var account = 0; account < accounts; account++) balances[account]++;
        await GetBank(ObservingClients).ProposeAsync(new Deposit(Bank.BonusAccount, 1));
        await WaitUntilCurrentAsync();
        clock.Stop();

        await Observable.Timer(WorkerComparison.Lifetime);
        var lost = ended;
        foreach (var group in groups) await group.DisposeAsync();
        Servers.StartNodes();
        return (clock.Elapsed.TotalSeconds, lost);
    }

    public void Dispose()
    {
        subscriptions.Dispose();
        foreach (var host in hosts) host.Dispose();
        Servers.Dispose();
    }

    private static async Task WaitAsync(Func<bool> condition) =>
        await Observable.Interval(DepositInterval).FirstAsync(_ => condition()).Timeout(MaxWait);

    private IRaftClient<Accounts> GetBank(int host) => hosts[host].Services.GetRequiredService<IRaftClient<Accounts>>();

    private Task WaitUntilCurrentAsync() => WaitAsync(() => balances.AsSpan().StartsWith(seen));

    private Task<long> DepositToAsync(int account)
    {
        balances[account]++;
        sentAt[account] = Stopwatch.GetTimestamp();
        return GetBank(ObservingClients).ProposeAsync(new Deposit($"a{account}", 1));
    }
}
