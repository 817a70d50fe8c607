using RxRaft;
using RxRaft.Hosting;

namespace Examples;

public sealed record Mail(string To, string Text);

public sealed record Members(int Count, Outbox<Mail> Unsent);

[RaftCommand("sign-up")]
public sealed record SignUp(string Address) : ICommand<Members, int>
{
    public (Members, int) Apply(Members club, ApplyContext context)
    {
        var number = club.Count + 1;
        var unsent = club.Unsent.Add(new(Address, "Welcome"), context, group: Address, receiver: "mail-server");
        return (new(number, unsent), number);
    }
}

[RaftCommand("mark-sent")]
public sealed record MarkSent(string Key) : ICommand<Members, bool>
{
    public (Members, bool) Apply(Members club, ApplyContext context) => (club with { Unsent = club.Unsent.Remove(Key) }, true);
}

public sealed class Club : RaftStateMachine<Members>
{
    public override Members InitialState => new(0, new Outbox<Mail>("mail"));
}

public sealed class MailSender(MailServer server) : IOutboxHandler<Mail>
{
    public Task HandleAsync(OutboxItem<Mail> item, WorkContext context, CancellationToken cancellationToken) =>
        server.SendAsync(item.Value, idempotencyKey: item.Key, cancellationToken);
}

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
