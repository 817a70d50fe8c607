using System.Net;
using System.Net.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.Testing;

namespace Examples;

// begin-snippet: outbox-webhook
public sealed class WebhookSender(IHttpClientFactory clients) : IOutboxHandler<Mail>
{
    public async Task HandleAsync(OutboxItem<Mail> item, WorkContext context, CancellationToken cancellationToken)
    {
        using var http = clients.CreateClient("webhooks");
        http.DefaultRequestHeaders.Add("Idempotency-Key", item.Key);
        using var response = await http.PostAsJsonAsync("https://example.org/mails", item.Value, cancellationToken);
        response.EnsureSuccessStatusCode();
    }
}
// end-snippet

public sealed class WebhookExample
{
    [Fact]
    public void Webhook_that_has_failed_is_repeated_with_its_key()
    {
        var keys = new List<string>();
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithServices((_, services) =>
        {
            services.AddHttpClient("webhooks").ConfigurePrimaryHttpMessageHandler(() => new FailingOnce(keys));
            services.AddRaft(_ => { }).AddStateMachine(new Club(), club => club
                .AddOutbox<Mail, WebhookSender>(members => members.Unsent, key => new MarkSent(key)));
        });
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(3));

        _ = cluster.GetClient<Members>(cluster.Nodes[0]).ProposeAsync(new SignUp("ada@example.org"));
        cluster.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal([keys[0], keys[0]], keys);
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
