using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples.Composing;

public sealed class RequestKeyExample
{
    [Fact]
    public void Message_that_is_delivered_again_after_six_minutes_pays_once()
    {
        var scheduler = new TestScheduler();
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Ledger());
        using var cluster = new SimulatedCluster(options, scheduler);
        var ledger = cluster.GetClient<Accounts>(cluster.Start().AwaitLeader());
        var message = new Payment("17", scheduler.Now, "ada", "bob", 30);

        Assert.Equal(70, cluster.Await(PayAsync(ledger, message)));
        cluster.RunFor(TimeSpan.FromMinutes(6));

        Assert.Equal(70, cluster.Await(PayAsync(ledger, message)));
    }

    private static async Task<int> PayAsync(IRaftClient<Accounts> ledger, Payment message)
    {
        // begin-snippet: idempotency-request-key
        var key = new RequestKey($"payments/{message.Id}") { StartedAt = message.SentAt };
        var left = await ledger.ProposeAsync(new Transfer(message.From, message.To, message.Amount), key);
        // end-snippet
        return left;
    }

    private sealed record Payment(string Id, DateTimeOffset SentAt, string From, string To, int Amount);
}
