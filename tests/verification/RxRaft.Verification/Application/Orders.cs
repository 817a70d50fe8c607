using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;
using IBookClient = RxRaft.IRaftClient<RxRaft.Verification.Application.Book>;

namespace RxRaft.Verification.Application;

/// <summary>The users of the order book: requests with or without keys, reads, timers and mails.</summary>
internal sealed class Orders
{
    /// <summary>The backoff before the next attempt grows to a minute, and one that hangs takes another.</summary>
    private static readonly TimeSpan OutboxRetryLimit = TimeSpan.FromSeconds(140);

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    private readonly Shop shop;
    private readonly Acknowledgements counts;
    private readonly MailServers mails;
    private readonly FragileNode fragile;
    private readonly OrderBook first, next;
    private readonly string name;
    private readonly bool usesKeys, usesTimers, usesWallClock, usesMails;
    private readonly Backlog reminders = new(), outbox = new();
    private long lastOrder;
    private BookBugs bugs, pastBugs;
    private TimeSpan? markSentMendedAt;
    private bool correctsData;

    public Orders(Shop shop)
    {
        this.shop = shop;
        counts = new(shop, "acknowledged commands stay");
        mails = new(shop);
        fragile = new(shop);
        fragile.AddRules(IsIn);
        var isNamed = shop.Release is not (Release.FirstStateMachine or Release.MainBesideNamed) && shop.Random.NextBool(0.25);
        name = isNamed ? "orders" : "main";
        usesKeys = shop.Random.NextBool(0.4);
        usesTimers = shop.Random.NextBool(0.6);
        usesWallClock = shop.Random.NextBool(0.4);
        usesMails = shop.Random.NextBool(0.6);
        (first, next) = (new(name, usesWallClock, release: null, fragile: null), new(name, usesWallClock, shop.Release, fragile: null));

        shop.Swarm.WithRequests(PlaceAsync, at: IsIn);
        var readers = shop.AddJob(IsIn, job => job.RepeatAsync(3, end => ReadAsync(job, end)));
        shop.ExpectProgress("reads are answered", readers, job => job.HasWaitedFor(10), promptSeconds: 14);
        Subscriptions.AddTo(shop, counts, IsIn);
        if (usesMails) AddMailRules();
        if (usesTimers) AddTimerRules();
        if (!usesKeys && shop.Swarm.Seed % 2 == 0) _ = new LateRetries(shop, CreateLateOrder, IsIn);
    }

    /// <summary>Only an order can end a bug or correct the data.</summary>
    private bool IsQuiet =>
        shop.IsQuiet && pastBugs == BookBugs.None && !fragile.HasMiscalculated && shop.Release != Release.CorrectedMigration;

    private bool IsDeployed => shop.Swarm.Processes.Any(process => process.IsRunning && IsIn(process));

    /// <summary>Whether the release of a process has the state machine.</summary>
    public bool IsIn(SwarmProcess process) =>
        process.HasNextRelease || shop.Release is not (Release.FirstStateMachine or Release.MainBesideNamed);

    public RaftBuilder AddRaft(SwarmProcess process, IServiceCollection services, Action<RaftOptions> configure)
    {
        var book = FragileNode.Is(process) ? new(name, usesWallClock, process.HasNextRelease ? shop.Release : null, fragile)
            : process.HasNextRelease ? next
            : first;
        OutboxOptions outbox = shop.HasSmallLimits ? new() { Concurrency = 12, ReceiverConcurrency = 3 } : new();
        services.AddSingleton(mails);
        return !process.IsNode
            ? services.AddRaftClient(_ => { }).AddStateMachine(book)
            : services.AddRaft(configure).AddStateMachine(book, orders => orders.ServeClients()
                .AddOutbox<long, MailServers.Sender>(state => state.Mails, key => new BookCommand.MarkSent(key), outbox));
    }

    private void AddMailRules()
    {
        AddBug("done command throws", BookBugs.MarkSentThrows, AlarmKind.OutboxStuck);

        // A mail waits until the one before it in its group is removed, and that is tried again after up to a minute.
        mails.AddRules(() => IsDeployed && !Has(BookBugs.MarkSentThrows) && !(shop.Swarm.Now - markSentMendedAt < OutboxRetryLimit / 2));
        shop.Swarm.Eventually("the outbox empties", () => !IsLate() || mails.IsFailing || Has(BookBugs.MarkSentThrows), OutboxRetryLimit);
        shop.ExpectAlarm(AlarmKind.OutboxStuck, "an old mail", IsOld, promptSeconds: 10);
        shop.Swarm.AlwaysInClone("a clone with mails raises OutboxPaused", () => !IsLate() || shop.HasAlarm(AlarmKind.OutboxPaused));

        bool IsLate() => IsDeployed && outbox.Age > MaxDelay;

        bool IsOld() => IsDeployed && outbox.Age > TimeSpan.FromMinutes(1) && !MayHaveWrongWallClock();
    }

    private void AddTimerRules()
    {
        AddBug("timer sets itself to now", BookBugs.TimerLoops, AlarmKind.TimerStuck);
        AddBug("timer throws", BookBugs.TimerThrows, AlarmKind.TimerStuck);
        SharedLoad.AddSlowTimer(shop);
        shop.Swarm.Eventually("timers fire", () => AreTimersOnTime() || Has(BookBugs.TimerThrows), Shop.RecoveryLimit)
            .HoldsOrIsReported("a late timer is reported", AreTimersOnTime, subject: "timer");
        shop.ExpectAlarm(AlarmKind.TimerStuck, "a loop", () => IsDeployed && Has(BookBugs.TimerLoops), promptSeconds: 20);
        shop.ExpectAlarm(AlarmKind.TimerStuck, "a late timer", () => !AreTimersOnTime(), promptSeconds: 15);
        shop.ExpectPromptly("timers fire", () => AreTimersOnTime() || Has(BookBugs.TimerThrows), seconds: 20);
    }

    /// <remarks>The next order carries the change into the state.</remarks>
    private void AddBug(string name, BookBugs bug, AlarmKind alarm)
    {
        shop.Add(new Fault(name, Begin) { CanLast = true, Weight = 1.5, Alarms = [alarm] });

        void Begin(Incident incident)
        {
            bugs |= bug;
            pastBugs |= bug;
            incident.OnEnd(() => bugs &= ~bug);
            if (bug == BookBugs.MarkSentThrows) incident.OnEnd(() => markSentMendedAt = shop.Swarm.Now);
        }
    }

    private bool Has(BookBugs bug) => bugs.HasFlag(bug);

    /// <remarks>Wall-clock timers need a majority of correct clocks. With one that is far ahead, a timer is set for the next day.</remarks>
    private bool AreTimersOnTime() => reminders.Age < MaxDelay || !IsDeployed || (usesWallClock && MayHaveWrongWallClock());

    private bool MayHaveWrongWallClock()
    {
        var wrongClocks = shop.Swarm.Incidents.Where(one => one.Fault == Faults.WrongClock).DistinctBy(one => one.Process).Count();
        return wrongClocks > 0 && 2 * wrongClocks >= shop.NodeCount;
    }

    private async Task PlaceAsync(IServiceProvider services)
    {
        var client = services.GetRequiredService<IBookClient>();
        if (IsQuiet)
        {
            await client.ReadAsync(OrderBook.Summary);
            return;
        }

        var order = ++lastOrder;
        correctsData |= shop.Release == Release.CorrectedMigration && shop.HasAlarm(AlarmKind.UpgradeFailed);
        var command = new BookCommand.Place(
            order, HasMail: usesMails && order % 7 == 1, HasReminder: usesTimers && order % 13 == 1, bugs, correctsData);
        var call = counts.Begin();
        var count = usesKeys && order % 5 == 0 ? await PlaceTwiceAsync(client, command)
            : await new Job(shop, services, CancellationToken.None).EndsWithinAsync(10, client.ProposeAsync(command));
        if (counts.OnResult(call, count) && command.HasMail) mails.Expect(order);
    }

    private BookCommand.Place? CreateLateOrder() =>
        IsQuiet ? null : new(++lastOrder, HasMail: false, HasReminder: false, bugs, correctsData);

    /// <summary>Like a caller that has not got the first answer.</summary>
    private async Task<long> PlaceTwiceAsync(IBookClient client, BookCommand.Place command)
    {
        var (key, dataLosses) = ($"{command.Order}", shop.DataLossCount);
        var attempt = client.ProposeAsync(command, key);
        await Task.WhenAny(attempt);
        var count = await client.ProposeAsync(command, key);
        if (attempt.IsCompletedSuccessfully && dataLosses == shop.DataLossCount)
            shop.Swarm.Assert("a repeated key gets the same result", count == await attempt, $"order {key}");
        return count;
    }

    private async Task ReadAsync(Job job, CancellationToken end)
    {
        var call = counts.Begin();
        var summary = await job.EndsWithinAsync(10, job.Get<IBookClient>().ReadAsync(OrderBook.Summary, end));
        var now = job.ServedAt = shop.Swarm.Now;
        counts.OnRead(call, summary.Count);
        shop.Swarm.Assert("commands are applied once, in order and not early", summary.Mistake == "", summary.Mistake);
        reminders.Observe(summary.NextReminder, now);
        outbox.Observe(summary.OldestMail, now);
    }

    /// <summary>Measures for how long reads have shown the same order at the head of a queue.</summary>
    private sealed class Backlog
    {
        private long head;
        private TimeSpan since;

        public TimeSpan Age { get; private set; }

        /// <param name="order">0 if the queue is empty.</param>
        public void Observe(long order, TimeSpan now)
        {
            if (order != head || order == 0) (head, since) = (order, now);
            Age = now - since;
        }
    }
}
