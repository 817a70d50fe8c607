using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>Random calls of clients, each of which is checked for linearizability when it returns.</summary>
/// <remarks>
/// A result is a place in the order of the commands. It must be that of the call's command, exist already, and not lie before any place
/// that had been returned when the call began.
/// </remarks>
internal sealed class CounterWorkload
{
    private readonly Cluster cluster;
    private readonly CounterClient[] clients;
    private readonly List<FeedAudit> feeds;
    private readonly Dictionary<CounterClient, long> observed = [];
    private readonly List<long> safeToRetry = [];
    private long highestReturned;
    private int openCalls;

    public CounterWorkload(Cluster cluster, params CounterClient[] clients)
    {
        (this.cluster, this.clients) = (cluster, clients);
        feeds = [.. Enumerable.Range(0, 3).Select(_ => new FeedAudit(cluster, World.Pick(clients), World.Pick(1, 1, 3)))];
        foreach (var client in clients)
        {
            observed[client] = -1;
            client.Remote.Observe(Counter.Divided.For(new(1)))
                .Subscribe(value => OnValue(client, value.Value), error => World.Fail("An observation does not fail", error.Message));
        }
    }

    private World World => cluster.World;

    public void StartCall()
    {
        var (remote, command) = (World.Pick(clients).Remote, new Padded(World.NextNumber(), World.Pick(0, 0, 100, 10_000)));
        switch (World.Draw(0, 7))
        {
            case 0 or 1: Track(remote.ReadAsync(Counter.Divided.For(new(1))), command: null); break;
            case 2: ProposeAndCancel(remote, command); break;
            case 3: Stream(remote); break;
            case 4: ProposeWithKey(command); break;
            default: Track(remote.ProposeAsync(command), command, isOnlyCall: true); break;
        }
    }

    /// <summary>Checks that all becomes well within a time, now that the faults have ended.</summary>
    public void CheckRecovery(double limit)
    {
        World.Await(() => openCalls == 0, limit, "All calls end");
        foreach (var client in clients)
        {
            var call = client.Propose();
            World.Await(() => (call = call.HasTimedOut() ? client.Propose() : call).IsCompletedSuccessfully, limit, "A client recovers");
        }

        World.Await(() => feeds.All(feed => feed.IsCurrent), limit, "Feeds become current");
        World.Await(() => observed.Values.All(value => value == cluster.Order.Count), limit, "Observed values become current");
        World.Check(!cluster.Order.Intersect(safeToRetry).Any(), "A command that is safe to retry is never applied");
        var keepsAll = cluster.Limits.MaxFeedCommands > cluster.Order.Count;
        World.Check(!keepsAll || feeds.All(feed => feed.Resets == 0), "A feed has no needless reset");
    }

    private void OnValue(CounterClient client, long value)
    {
        World.Check(value > observed[client] && value <= cluster.Order.Count, "Values neither repeat nor go back");
        observed[client] = value;
    }

    private void ProposeAndCancel(PlainClient<Padded, Padded, Padded> remote, Padded command)
    {
        var cancellation = new CancellationTokenSource();
        World.After(World.Draw(0, 30), cancellation.Cancel);
        Track(remote.ProposeAsync(command, cancellation.Token), command, isOnlyCall: true, cancellation.Token);
    }

    private void ProposeWithKey(Padded command)
    {
        foreach (var client in clients) Track(client.Remote.ProposeAsync(command, $"key {command.Value}"), command);
    }

    private void Stream(PlainClient<Padded, Padded, Padded> remote)
    {
        var (commands, floor) = (new Queue<Padded>(Enumerable.Range(0, 4).Select(_ => new Padded(World.NextNumber()))), highestReturned);
        openCalls++;
        remote.ProposeInOrder(Observable.ToObservable(commands.ToArray())).Finally(() => openCalls--).Subscribe(
            result => floor = CheckResult(result.Value, commands.Dequeue(), floor),
            error => World.Check(error is CommandStreamException, "A call fails only by a timeout", error.Message),
            () => World.Check(commands.Count == 0, "A stream has a result for each command"));
    }

    private void Track(Task<Padded> call, Padded? command, bool isOnlyCall = false, CancellationToken token = default)
    {
        var floor = highestReturned;
        openCalls++;
        call.ContinueInline().OnCompleted(() =>
        {
            openCalls--;
            if (isOnlyCall && call.GetError() is RaftException { IsRetrySafe: true }) safeToRetry.Add(command!.Value);
            if (call.IsCompletedSuccessfully) CheckResult(call.Result.Value, command, floor);
            else World.Check(token.IsCancellationRequested || call.HasTimedOut(), "A call fails only by a timeout", $"{call.GetError()}");
        });
    }

    private long CheckResult(long place, Padded? command, long floor)
    {
        World.CheckRange(place, command is null ? floor : floor + 1, cluster.Order.Count, "The history is linearizable");
        World.Check(command is null || cluster.Order.ElementAtOrDefault((int)place - 1) == command.Value, "A result fits its command");
        highestReturned = Math.Max(highestReturned, place);
        return place;
    }
}
