using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;
using Change = RxRaft.FeedItem<RxRaft.Verification.Application.Book, RxRaft.Verification.Application.BookCommand, long>;
using IBookClient = RxRaft.IRaftClient<RxRaft.Verification.Application.Book, RxRaft.Verification.Application.BookCommand, long>;

namespace RxRaft.Verification.Application;

/// <summary>The users of the main state machine: requests with or without keys, reads, timers, named streams and the feed.</summary>
internal sealed class Orders
{
    private readonly Shop shop;
    private readonly Acknowledgements counts;
    private readonly MailServers mails;
    private readonly OrderBook first, next;
    private readonly bool usesKeys, usesTimers, usesDates, usesMails;
    private long lastOrder;
    private bool hasTimerLoop;
    private (long Order, TimeSpan Since, TimeSpan Until) nextReminder;

    public Orders(Shop shop)
    {
        this.shop = shop;
        counts = new(shop, "acknowledged commands stay");
        mails = new(shop);
        usesKeys = shop.Random.NextBool(0.4);
        usesTimers = shop.Random.NextBool(0.5);
        usesDates = shop.Random.NextBool(0.4);
        usesMails = shop.Random.NextBool(0.5);
        (first, next) = (new(usesDates, release: null), new(usesDates, shop.Release));

        shop.Swarm.WithRequests(PlaceAsync, at: IsIn);
        shop.ExpectProgress("reads are answered", AddJob(3, ReadAsync), job => job.HasWaitedFor(10));
        if (shop.Random.NextBool(0.3)) shop.ExpectProgress("streams continue", AddJob(1, ImportAsync), job => job.HasWaitedFor(10));
        if (shop.Random.NextBool(0.3)) shop.ExpectProgress("feeds continue", AddJob(1, FollowAsync), job => job.HasWaitedFor(10));
        if (usesMails) mails.AddRules(() => IsDeployed);
        var timerLoop = new Trouble("timer sets itself to now", BeginTimerLoop) { CanLast = true, Alarms = [AlarmKind.TimerStuck] };
        if (usesTimers)
            shop.Swarm.With(timerLoop).Eventually("timers fire", AreTimersOnTime, Shop.RecoveryLimit)
                .HoldsOrIsReported("a late timer is reported", AreTimersOnTime, subject: "timer");
    }

    private bool IsDeployed => shop.Swarm.Processes.Any(process => process.IsRunning && IsIn(process));

    /// <summary>Whether the release of a process has the state machine.</summary>
    public bool IsIn(SwarmProcess process) =>
        process.HasNextRelease || shop.Release is not (Release.FirstStateMachine or Release.MainBesideParts);

    public RaftClusterBuilder AddRaft(SwarmProcess process, IServiceCollection services, Action<RaftOptions> configure)
    {
        var book = process.HasNextRelease ? next : first;
        if (!process.IsNode) return services.AddRaftClient(_ => { }, book);

        return services.AddSingleton(mails).AddRaft(configure, book).ServeClients(OrderBook.Summary)
            .AddOutbox<long, MailServers.Sender>(state => state.Mails, key => new BookCommand.MarkSent(key));
    }

    /// <remarks>The next order carries the change into the state.</remarks>
    private void BeginTimerLoop(Incident incident)
    {
        hasTimerLoop = true;
        incident.OnEnd(() => hasTimerLoop = false);
    }

    private IEnumerable<Job> AddJob(double pauseSeconds, Func<Job, CancellationToken, Task> work) =>
        shop.AddJob(IsIn, job => job.RepeatAsync(pauseSeconds, end => work(job, end)));

    /// <remarks>Dates need a majority of correct clocks. With one that is far ahead, a timer is set for the next day.</remarks>
    private bool AreTimersOnTime() =>
        nextReminder.Order == 0 || nextReminder.Until - nextReminder.Since < TimeSpan.FromSeconds(10) || !IsDeployed
        || (usesDates && MayHaveWrongDate());

    private bool MayHaveWrongDate()
    {
        var wrongClocks = shop.Swarm.Incidents.Where(one => one.Trouble == Troubles.WrongClock).DistinctBy(one => one.Process).Count();
        return wrongClocks > 0 && 2 * wrongClocks >= shop.NodeCount;
    }

    private async Task PlaceAsync(IServiceProvider services)
    {
        var client = services.GetRequiredService<IBookClient>();
        var order = ++lastOrder;
        var command = new BookCommand.Place(
            order, HasMail: usesMails && order % 11 == 1, HasReminder: usesTimers && order % 13 == 1, Polls: hasTimerLoop);
        var call = counts.Begin();
        var count = usesKeys && order % 5 == 0 ? await PlaceTwiceAsync(client, command) : await client.ProposeAsync(command);
        if (counts.OnResult(call, count) && command.HasMail) mails.Expect(order);
    }

    /// <summary>Like a caller that has not got the first answer.</summary>
    private async Task<long> PlaceTwiceAsync(IBookClient client, BookCommand.Place command)
    {
        var (key, start, dataLosses) = ($"{command.Order}", shop.Swarm.Now, shop.DataLossCount);
        var attempt = client.ProposeAsync(command, key);
        await Task.WhenAny(attempt);
        if (shop.Swarm.Now - start > ProtocolSettings.Default.IdempotencyKeyLifetime / 2) return await attempt;

        var count = await client.ProposeAsync(command, key);
        if (attempt.IsCompletedSuccessfully && dataLosses == shop.DataLossCount)
            shop.Swarm.Assert("a repeated key gets the same result", count == await attempt, $"order {key}");
        return count;
    }

    private async Task ReadAsync(Job job, CancellationToken end)
    {
        var call = counts.Begin();
        var summary = await job.Get<IBookClient>().ReadAsync(OrderBook.Summary, end);
        var now = job.ServedAt = shop.Swarm.Now;
        counts.OnRead(call, summary.Count);
        shop.Swarm.Assert("commands are applied once, in order and not early", summary.Mistake == "", summary.Mistake);
        nextReminder = (summary.NextReminder, summary.NextReminder == nextReminder.Order ? nextReminder.Since : now, now);
    }

    private Task ImportAsync(Job job, CancellationToken end)
    {
        var file = $"{job.Process}.csv";
        var ticks = Observable.Interval(TimeSpan.FromSeconds(2), job.Get<IScheduler>());
        return job.Get<IBookClient>()
            .ProposeStream(file, applied => ticks.Select(BookCommand (tick) => new BookCommand.Import(file, applied + tick)))
            .ForEachAsync(_ => job.ServedAt = shop.Swarm.Now, end);
    }

    private Task FollowAsync(Job job, CancellationToken end)
    {
        var count = 0L;
        var goal = counts.Highest;
        return job.Get<IBookClient>().Changes().ForEachAsync(OnChange, end);

        void OnChange(Change change)
        {
            if (change is Change.Reset reset) count = reset.State.Count;
            if (change is Change.Applied applied)
            {
                if (applied.Command is BookCommand.Place) count++;
                shop.Swarm.Assert("the feed has each command once", applied.Result == count, $"{job}: {applied.Result} is not {count}");
            }
            if (count < Math.Min(goal, counts.Highest)) return;

            job.ServedAt = shop.Swarm.Now;
            goal = counts.Highest;
        }
    }
}
