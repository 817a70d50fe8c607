using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.Testing;

namespace Examples;

// example
public sealed record Mail(string To, string Text);

public sealed record Members(int Count, Outbox<Mail> Unsent);

public sealed record ClubCommand(string? Join = null, string? SentKey = null);

public sealed class Club : JsonStateMachine<Members, ClubCommand, int>
{
    public override Members InitialState => new(0, new Outbox<Mail>("mail"));

    public override (Members State, int Result) Apply(Members club, ClubCommand command, ApplyContext context)
    {
        if (command.Join is { } address)
        {
            var domain = address.Split('@')[^1];
            club = new(club.Count + 1, club.Unsent.Add(new(address, "Welcome"), context, group: address, receiver: domain));
        }

        if (command.SentKey is { } key) club = club with { Unsent = club.Unsent.Remove(key) };
        return (club, club.Count);
    }
}

public sealed class MailSender(MailServer server) : IOutboxHandler<Mail>
{
    public Task HandleAsync(OutboxItem<Mail> item, Term term, CancellationToken cancellationToken) =>
        server.SendAsync(item.Value, idempotencyKey: item.Key, cancellationToken);
}
// end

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

            // example
            services.AddRaft(section, new Club())
                .AddOutbox<Mail, MailSender>(pending: club => club.Unsent, done: key => new ClubCommand(SentKey: key));
            // end
        });
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        var node = cluster.GetNode<Members, ClubCommand, int>(cluster.Leaders[0]);
        _ = node.ProposeAsync(new(Join: "ada@example.org"));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(new("ada@example.org", "Welcome"), Assert.Single(server.Received).Value);
        Assert.Empty(node.ReadStale().State.Unsent.Items);
    }
}
