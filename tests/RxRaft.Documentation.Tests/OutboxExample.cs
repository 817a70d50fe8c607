using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace Examples.Receipts;

public sealed class OutboxExample
{
    [Fact]
    public void Receipt_that_has_failed_is_repeated_with_its_key_and_then_removed()
    {
        var (keys, section) = (new List<string>(), new ConfigurationBuilder().Build());
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) =>
        {
            // begin-snippet: outbox-example-2
            services.AddHttpClient("receipts");
            services.AddRaft(section).AddStateMachine(new Ledger(), ledger => ledger
                .AddOutbox<Receipt, ReceiptSender>(pending: accounts => accounts.Receipts, done: key => new MarkSent(key)));
            // end-snippet
            services.AddHttpClient("receipts").ConfigurePrimaryHttpMessageHandler(() => new FailingOnce(keys));
        });
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var client = cluster.GetClient<Accounts>(cluster.AwaitLeader());

        cluster.Await(client.ProposeAsync(new Transfer("ada", "bob", 30)));
        cluster.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal([keys[0], keys[0]], keys);
        Assert.Empty(cluster.Await(client.ReadStateAsync()).Receipts.Items);
    }

    private sealed class FailingOnce(List<string> keys) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            keys.AddRange(request.Headers.GetValues("Idempotency-Key"));
            return Task.FromResult(new HttpResponseMessage(keys.Count == 1 ? HttpStatusCode.BadGateway : HttpStatusCode.OK));
        }
    }
}
