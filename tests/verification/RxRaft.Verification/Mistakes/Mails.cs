using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;

namespace RxRaft.Verification.Mistakes;

/// <summary>Work with an effect that no fence can take back.</summary>
internal static class Mails
{
    private const string Once = "no mail is sent twice", NoneLost = "no mail is left out";

    public static readonly Mistake[] All =
    [
        new("A nightly job sends its mail without an idempotency key", Once, JobWithoutKey),
        new("The handler of an outbox does not pass its key on", Once, OutboxWithoutKey),
        new("A service marks a mail as sent before it sends it", NoneLost, MarkBeforeSend),
    ];

    private static void JobWithoutKey(SmallApp app)
    {
        var server = new MailServer(app);
        app.AddNightlyJob(call => server.SendAsync(call, $"report of {call.Occurrence:O}", hasKey: app.IsRight));
    }

    private static void OutboxWithoutKey(SmallApp app)
    {
        var server = new MailServer(app);
        app.Swarm
            .WithNodes(services => services.AddSingleton(server).AddSingleton(app).AddRaft(_ => { }).AddStateMachine(
                new Club(), club => club.AddOutbox<string, Sender>(pending: members => members.Unsent, done: key => new MarkSent(key))))
            .WithRequests(services => services.GetRequiredService<IRaftClient<Members>>().ProposeAsync(new SignUp()));
    }

    private static void MarkBeforeSend(SmallApp app)
    {
        var server = new MailServer(app);
        var marked = 0;
        app.Swarm.Eventually(NoneLost, () => server.Count >= marked, within: TimeSpan.FromMinutes(3));
        app.AddSingleton(call => call.RepeatAsync(async () =>
        {
            await app.WaitForNetworkAsync(call);
            var next = marked + 1;
            if (app.IsRight) await server.SendAsync(call, $"{next}", hasKey: true);

            await app.WaitForNetworkAsync(call);
            marked = Math.Max(marked, next);
            if (!app.IsRight) await server.SendAsync(call, $"{next}", hasKey: true);
        }));
    }

    private sealed class MailServer
    {
        private readonly System.Collections.Generic.HashSet<string> sent = [];
        private readonly SmallApp app;

        public MailServer(SmallApp app)
        {
            this.app = app;
            app.ExpectGrowth("mails are sent", () => Count);
        }

        public int Count => sent.Count;

        /// <param name="hasKey">Whether the server can tell a repetition, and ignores it.</param>
        public async Task SendAsync(Call call, string mail, bool hasKey)
        {
            await app.WaitForNetworkAsync(call);
            app.Swarm.Assert(Once, sent.Add(mail) || hasKey);
        }
    }

    private sealed class Sender(SmallApp app, MailServer server, IServiceProvider services) : IOutboxHandler<string>
    {
        public Task HandleAsync(OutboxItem<string> item, WorkContext context, CancellationToken cancellationToken) =>
            server.SendAsync(new(services, context.FencingToken, cancellationToken), item.Key, hasKey: app.IsRight);
    }

    private sealed record Members(Outbox<string> Unsent);

    [RaftCommand("sign-up")]
    private sealed record SignUp : ICommand<Members, int>
    {
        public (Members, int) Apply(Members members, ApplyContext context) => (new(members.Unsent.Add("Welcome", context)), 0);
    }

    [RaftCommand("sent")]
    private sealed record MarkSent(string Key) : ICommand<Members, int>
    {
        public (Members, int) Apply(Members members, ApplyContext context) => (new(members.Unsent.Remove(Key)), 0);
    }

    private sealed class Club : RaftStateMachine<Members>
    {
        public override Members InitialState => new(new Outbox<string>("mail"));
    }
}
