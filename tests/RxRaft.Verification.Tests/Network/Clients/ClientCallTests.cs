using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>What a client sends for its calls, and what it makes of each kind of reply.</summary>
public sealed class ClientCallTests
{
    [Fact]
    public void Request_is_repeated_until_its_deadline_cancellation_or_disposal() => Script.Play(world =>
    {
        var timeout = world.Draw(1_500, 2_500);
        var (client, nodes) = ScriptedNode.StartGroup(world, timeout);
        var first = client.Remote.ReadStateAsync();
        world.Run(300);
        var second = client.Propose();
        world.Await(first.HasTimedOut, timeout - 301, timeout - 295, "A request ends at RequestTimeout");
        world.Await(second.HasTimedOut, 295, 305, "A request ends at RequestTimeout");
        using var cancellation = new CancellationTokenSource();
        var cancelled = Enumerable.Range(0, 5).Select(_ => client.Remote.ReadStateAsync(cancellation.Token)).ToList();
        nodes[0].Requests.Clear();
        cancellation.Cancel();
        world.Await(() => cancelled.All(call => call.IsCanceled), 0.5, "Cancellation ends a request at once");
        world.Run(50);
        world.Check(nodes[0].Requests.Count <= 1, "A cancelled request that still waits is not sent");
        nodes[0].Answer = _ => new() { Retry = "too busy" };
        var repeated = client.Remote.ReadStateAsync();
        world.Await(repeated.HasTimedOut, timeout - 1, timeout + 5, "Retries end at RequestTimeout");
        world.CheckRange(nodes[0].Requests.Count, 3 + timeout / 260, 7 + timeout / 125, "Retries back off to 250 ms");
        var late = client.Remote.ReadStateAsync(cancellation.Token);
        world.Check(late.IsCanceled, "A cancelled token ends a request at once");
        var moved = client.Remote.ReadStateAsync();
        world.Run(world.Draw(700, 1_200));
        nodes[1].Announce(2, 2);
        world.Check(nodes[1].Requests is [{ Read: not null }], "A new route ends a backoff");
        nodes[1].Send(new() { Retry = "" });
        world.Await(() => nodes[1].Requests.Count == 2, 25, "On a young route, a backoff is short");
        _ = client.Remote.Client.ReadStaleAsync(Counter.Divided.For(new(1)));
        client.Remote.ProposeInOrder(Observable.Return(new Padded(1))).Record();
        world.Run(20);
        world.Check(nodes[1].Requests.Any(request => request.ReadStale is not null), "A stale read is sent as one");
        world.Check(nodes[1].Requests[^1].OpenSession is { IsOrdered: true }, "A stream has an ordered session");
        client.Stop();
        world.Check(moved.GetError() is ObjectDisposedException, "Disposal ends open requests");
        world.Check(client.Remote.ReadStateAsync().GetError() is ObjectDisposedException, "A disposed client takes no request");
    });

    [Fact]
    public void Rejected_retry_of_ForgetStream_has_an_unknown_outcome() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        nodes[0].Answer = ScriptedNode.OpenSession;
        var forgetting = client.Remote.Client.ForgetStreamAsync("import");
        world.Await(() => nodes[0].Requests is [.., { ClaimStream: not null }], 5_000, "The first attempt reaches the leader");

        nodes[1].Answer = _ => ScriptedNode.CreateRefusal(RejectionCause.InvalidRequest);
        nodes[1].Announce(2, 2);
        world.Await(() => forgetting.IsCompleted, 5_000, "The request is repeated at the new leader");

        world.Check(forgetting.GetError() is RaftRequestException { Failure: RequestFailure.Unknown }, "The first attempt may be applied");
    });

    [Fact]
    public void Request_without_a_connection_ends_at_its_deadline_or_cancellation() => Script.Play(world =>
    {
        var timeout = world.Draw(1_500, 2_500);
        var client = new CounterClient(world, 21, [7], timeout);
        using var impatience = new CancellationTokenSource();
        var pausing = client.Remote.ReadStateAsync(impatience.Token);
        world.Run(world.Draw(700, 900));
        impatience.Cancel();
        world.Await(() => pausing.IsCanceled, 0.5, "Cancellation ends a backoff at once");
        var lonely = client.Propose();
        world.Await(() => lonely.IsFaulted, timeout - 1, timeout + 5, "A request without a connection ends at RequestTimeout");
        world.Check(lonely.GetError()!.Message.Contains("10.0.0.7"), "A timeout names its cause");
    });

    [Fact]
    public void Command_keeps_its_session_and_its_number_while_it_may_be_applied() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var (node, sessions, identities) = (nodes[0], 0UL, new List<ulong>());
        client.Connection.CheckClusterIdentity<Padded>(identity => identities.Add(identity.Value));
        node.Answer = request => request.OpenSession is null
            ? null
            : new() { Session = new() { Id = ++sessions, ClusterIdentity = ScriptedNode.Identity, LifetimeMs = 4_000 } };
        var (value, expired) = (ScriptedNode.CreateValue(5), new Reply { SessionExpired = new() });
        var (retry, unknown) = (new Reply { Retry = "" }, new Reply { Unknown = "", ElapsedTime = 500 });
        world.Check(Play(client.Propose(), retry, unknown, value).IsCompletedSuccessfully, "A command is repeated");
        world.Check(node.Requests.Skip(1).All(request => request.Command.Sequence == 1), "A repetition has the same number");
        world.Check(identities is [ScriptedNode.Identity, ScriptedNode.Identity], "The identity of sessions and values is checked");
        world.Check(Play(client.Propose(), retry, expired, value).IsCompletedSuccessfully, "A command without effect gets a new session");
        var unreadable = Play(client.Remote.ReadStateAsync(), new Reply { Value = new() });
        world.Check(unreadable.GetError().IsRejection(RejectionCause.QueryFailed), "An unreadable answer fails its query");
        world.Check(Play(client.Propose(), unknown, expired).IsUnknown(), "A command that may be applied gets no new session");
        var interrupted = Play(client.Propose());
        node.Announce(2, 1);
        world.Check(Play(interrupted, expired).IsUnknown(), "An attempt without a reply may be applied");
        world.Check(Play(client.Propose(), new Reply { Value = new() }).GetError() is ResultLostException, "An unreadable result is lost");
        world.Check(Play(client.Propose(), new Reply()).IsUnknown(), "An unknown reply is an unknown outcome");
        for (var padding = 8_156; padding < 8_180; padding += 12)
            world.Check(Play(client.Propose(padding)).GetError().IsRejection(RejectionCause.TooLarge), "A long request is not sent");
        Play(client.Remote.ProposeAsync(new(1), "key"), retry, value);
        var keyed = node.Requests[^1].Command;
        world.Check(keyed.Key is { Text: "key", KnownTime: 500, CallAge: > 500_000 and < 1_000_000 }, "A key has its times");
        world.Check(keyed.FirstUnanswered == keyed.Sequence && keyed.FeatureLevel == 1 && sessions == 4, "A command has its numbers");
        world.Run(2_500);
        Play(client.Propose());
        Play(client.Propose());
        world.Check(node.Requests[^1].Command is { Session.Id: 5, Sequence: 2, FirstUnanswered: 1 }, "An idle session is replaced");
        var source = Observable.Timer(TimeSpan.Zero, TimeSpan.FromSeconds(3), client.Clock).Select(value => new Padded(value));
        client.Remote.ProposeResumable("import", _ => source).Record();
        Play(Task.CompletedTask, new() { AppliedCount = 0 }, value);
        world.Run(3_000);
        world.Check(node.Requests[^1].ClaimStream is { Previous: 6, Session.Id: 7 }, "An idle stream names its previous session");

        Task Play(Task call, params Reply[] replies)
        {
            world.Run(50);
            foreach (var reply in replies)
            {
                node.Send(reply);
                world.Run(50);
            }

            return call;
        }
    });

    [Fact]
    public void Observation_moves_between_nodes_and_never_goes_back() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        nodes[0].Answer = _ => world.Pick(new Reply { Retry = "" }, new Reply { Unknown = "" });
        var values = client.Remote.States.WithIndex().Record();
        world.Run(1_500);
        world.CheckRange(nodes[0].Requests.Count, 8, 18, "An observation is repeated with a backoff");
        nodes[0].Answer = _ => ScriptedNode.CreateValue(1);
        nodes[1].Answer = _ => new() { Value = new(ScriptedNode.CreateValue(1).Value) { Index = 9 } };
        world.Await(() => values.Items.Count == 1, 280, "An observation begins");
        nodes[1].Announce(2, 2);
        nodes[2].Announce(2, 2);
        nodes[0].Send(ScriptedNode.CreateValue(0));
        nodes[1].Send(ScriptedNode.CreateValue(20));
        world.Check(values.Items is [(_, { Value: 1 }), ({ Value: 21 }, { Value: 20 })], "Values neither repeat nor go back");
        world.Check(nodes[0].Cancelled.Contains(nodes[0].Requests[^1].Id) && nodes[1].Requests.Count == 1, "An observation moves once");
        nodes[1].Send(ScriptedNode.CreateRefusal(RejectionCause.QueryFailed));
        world.Check(values.Error.IsRejection(RejectionCause.QueryFailed), "A rejection ends an observation");
        world.HasBadInput = true;
        world.Check(
            Outcomes.Throws<InvalidOperationException>(() => client.Connection.CheckClusterIdentity<Padded>(_ => { })),
            "A check of the identity cannot begin late");
        (values, var feed) = (client.Remote.States.WithIndex().Record(), client.Remote.ObserveFeed().Record());
        world.Run(world.Pick(0, 50));
        client.Stop();
        world.Check(values.IsCompleted && feed.IsCompleted, "Disposal completes subscriptions");
    });
}
