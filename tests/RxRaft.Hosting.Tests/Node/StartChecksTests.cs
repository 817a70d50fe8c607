using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>The mistakes that a real host names by itself.</summary>
public sealed class StartChecksTests
{
    [Theory]
    [InlineData("Development", "", true)]
    [InlineData("Development", "false", false)]
    [InlineData("Production", "", false)]
    [InlineData("Production", "true", true)]
    public async Task Determinism_is_checked_in_Development_unless_the_option_decides(string environment, string option, bool isChecked)
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, section) =>
        {
            builder.Environment.EnvironmentName = environment;
            builder.Services.AddRaft(section).AddStateMachine(new NewIds());
        }, option == "" ? [] : [$"CheckDeterminism={option}"]);
        var node = hosts.GetService<PlainNode<Guid, int, int>>();

        var failure = await Xunit.Record.ExceptionAsync(() => node.ProposeAsync(1));

        Assert.Equal(isChecked, failure is RaftRequestException);
        Assert.Equal(isChecked, node.Status.Alarms.Any(alarm => alarm.Message.Contains("NewId()", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true, "The outbox 'audit' in state.Audit has no handler")]
    [InlineData(false, "The outbox in state.Audit or state.Mails has no handler")]
    public async Task Host_does_not_start_with_an_outbox_that_has_no_handler(bool existsAtFirst, string message)
    {
        await using var hosts = HostCluster.Create(1, (builder, section) => builder.Services.AddRaft(section)
            .AddStateMachine(new TwoOutboxes(existsAtFirst), machine => machine.AddOutbox<string, Sender>(post => post.Mails, Done)));

        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => hosts.First.StartAsync());

        Assert.StartsWith(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Host_starts_if_each_of_its_outboxes_has_a_handler()
    {
        await using var hosts = HostCluster.Create(1, (builder, section) => builder.Services
            .AddRaft(section).AddStateMachine(new TwoOutboxes(hasAudit: true), machine => machine
                .AddOutbox<string, Sender>(post => post.Mails, Done).AddOutbox<string, Sender>(post => post.Audit!, Done)));

        Assert.Null(await Xunit.Record.ExceptionAsync(() => hosts.First.StartAsync()));
    }

    [Theory]
    [InlineData("Production", "Raft: DataDirectory is missing")]
    [InlineData("Development", "has started")]
    public async Task Host_needs_a_data_directory_except_in_Development(string environment, string message)
    {
        await using var hosts = HostCluster.Create(1, (builder, section) =>
        {
            builder.Environment.EnvironmentName = environment;
            section["AllowInMemoryStorage"] = "false";
            builder.Services.AddRaft(section);
        });

        var refusal = await Xunit.Record.ExceptionAsync(() => hosts.First.StartAsync());

        Assert.StartsWith(message, refusal?.Message ?? "has started", StringComparison.Ordinal);
    }

    private static ICommand<Post> Done(string key) => new Plain<Post, string, int>(key);

    private sealed class NewIds : PlainStateMachine<Guid, int, int>
    {
        public override Guid InitialState => default;

        public override (Guid State, int Result) Apply(Guid state, int command, ApplyContext context) => (Guid.NewGuid(), 0);
    }

    private sealed record Post(Outbox<string> Mails, Outbox<string>? Audit);

    private sealed class TwoOutboxes(bool hasAudit) : PlainStateMachine<Post, string, int>
    {
        public override Post InitialState => new(new("mail"), hasAudit ? new("audit") : null);

        public override (Post State, int Result) Apply(Post state, string command, ApplyContext context) => (state, 0);
    }

    private sealed class Sender : IOutboxHandler<string>
    {
        public Task HandleAsync(OutboxItem<string> item, WorkContext context, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
