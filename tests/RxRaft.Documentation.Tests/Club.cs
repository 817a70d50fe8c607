using System.Text.Json.Serialization;
using RxRaft;
using RxRaft.Hosting;

namespace Examples;

// example
public sealed record Mail(string To, string Text);

public sealed record Members(int Count, Outbox<Mail> Unsent);

[JsonDerivedType(typeof(SignUp), "sign-up")]
[JsonDerivedType(typeof(MarkSent), "mark-sent")]
public abstract record ClubCommand;

public sealed record SignUp(string Address) : ClubCommand;

public sealed record MarkSent(string Key) : ClubCommand;

public sealed class Club : JsonStateMachine<Members, ClubCommand, int>
{
    public override Members InitialState => new(0, new Outbox<Mail>("mail"));

    public override (Members State, int Result) Apply(Members club, ClubCommand command, ApplyContext context)
    {
        var next = command switch
        {
            SignUp(var address) => new Members(
                club.Count + 1,
                club.Unsent.Add(new(address, "Welcome"), context, group: address, receiver: "mail-server")),
            MarkSent(var key) => club with { Unsent = club.Unsent.Remove(key) },
            _ => throw new ArgumentOutOfRangeException(nameof(command)),
        };
        return (next, next.Count);
    }
}

public sealed class MailSender(MailServer server) : IOutboxHandler<Mail>
{
    public Task HandleAsync(OutboxItem<Mail> item, long fencingToken, CancellationToken cancellationToken) =>
        server.SendAsync(item.Value, idempotencyKey: item.Key, cancellationToken);
}
// end
