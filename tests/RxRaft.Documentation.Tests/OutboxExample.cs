using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace Examples;

public sealed class MailServer
{
    public Dictionary<string, Mail> Received { get; } = [];

    public Task SendAsync(Mail mail, string idempotencyKey, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Received.TryAdd(idempotencyKey, mail);
        return Task.CompletedTask;
    }
}

public sealed class OutboxExample
{
    [Fact]
    public void New_member_gets_a_mail()
    {
        var (server, section) = (new MailServer(), new ConfigurationBuilder().Build());
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) =>
        {
            services.AddSingleton(server);

            // begin-snippet: outbox-example-2
            services.AddRaft(section).AddStateMachine(new Club(), club => club
                .AddOutbox<Mail, MailSender>(pending: members => members.Unsent, done: key => new MarkSent(key)));
            // end-snippet
        });
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var client = cluster.GetClient<Members>(cluster.AwaitLeader());
        _ = client.ProposeAsync(new SignUp("ada@example.org"));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(new("ada@example.org", "Welcome"), Assert.Single(server.Received).Value);
        Assert.Empty(cluster.Await(client.ReadStateAsync()).Unsent.Items);
    }
}
