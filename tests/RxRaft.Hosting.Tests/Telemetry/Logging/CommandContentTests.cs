using System.Collections.Concurrent;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>Code that fails with a secret in its command and in its exception. The nodes log at every level.</summary>
public sealed class CommandContentTests : IDisposable
{
    private const string Secret = "hunter2";

    private readonly FakeLogCollector log = new();
    private readonly VirtualCluster test;

    public CommandContentTests() => test = new(Register, failOnExceptions: false, checksQueryKeys: false, checksDeterminism: false);

    public enum Fault { Apply, Timer, Outbox, Memory, QueryKeys }

    public void Dispose() => test.Dispose();

    [Theory]
    [InlineData(Fault.Apply, @"Command at #\d+ failed .*FormatException.*'sign-up'")]
    [InlineData(Fault.Timer, "TimerStuck.*'sign-up' throws FormatException")]
    [InlineData(Fault.Outbox, "OutboxStuck.*its handler throws FormatException")]
    [InlineData(Fault.Memory, @"ApplyStopped.*#\d+.*InsufficientMemoryException.*'sign-up'")]
    [InlineData(Fault.QueryKeys, "ChangedBy .*'sign-up': FormatException")]
    public void Log_names_the_failure_and_has_no_content(Fault fault, string expected)
    {
        var client = test.Cluster.Invoke(test.Leader, services => services.GetRequiredService<IRaftClient<Logins>>());
        using var observer = client.Observe(LoginMachine.TokenOf.For(Secret)).Subscribe(_ => { }, _ => { });
        test.Advance(1);

        _ = client.ProposeAsync(new SignUp(Secret, fault));
        test.Advance(10);

        var text = string.Join('\n', log.GetSnapshot().Select(record => $"{record.Message} {record.Exception}"));
        Assert.Matches(expected, text);
        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Caller_gets_the_whole_message_and_its_trace_does_not()
    {
        var events = new ConcurrentQueue<ActivityEvent>();
        using var parent = new Activity("request").Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "RxRaft",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity => activity.Events.Where(_ => activity.Parent == parent).ToList().ForEach(events.Enqueue),
        };
        ActivitySource.AddActivityListener(listener);
        await using var hosts = await HostCluster.StartNew(
            1, (builder, section) => builder.Services.AddRaft(section).AddStateMachine(new LoginMachine(), AddOutbox));

        var failure = await Assert.ThrowsAsync<CommandFailedException>(
            () => hosts.GetService<IRaftClient<Logins>>(new(1)).ProposeAsync(new SignUp(Secret, Fault.Apply)));

        var tags = string.Join('\n', Assert.Single(events).Tags);
        Assert.Contains(Secret, failure.Message, StringComparison.Ordinal);
        Assert.Contains("[exception.type, RxRaft.CommandFailedException]", tags, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, tags, StringComparison.Ordinal);
    }

    private static void AddOutbox(StateMachineBuilder<Logins> logins) =>
        logins.AddOutbox<string, Mailer>(state => state.Mails, key => new Mailed(key), new() { AlarmAge = TimeSpan.FromSeconds(2) });

    private void Register(IServiceCollection services) => services
        .AddLogging(logging => logging.SetMinimumLevel(LogLevel.Trace).AddProvider(new FakeLoggerProvider(log)))
        .AddRaft(_ => { })
        .AddStateMachine(new LoginMachine(), AddOutbox);

    private sealed record Logins(Outbox<string> Mails, string? Due = null);

    [RaftCommand("sign-up")]
    private sealed record SignUp(string Token, Fault Fault) : ICommand<Logins, bool>
    {
        public (Logins, bool) Apply(Logins state, ApplyContext context) => Fault switch
        {
            Fault.Apply => throw new FormatException($"Cannot use {Token}"),
            Fault.Timer => (state with { Due = Token }, true),
            Fault.Outbox => (state with { Mails = state.Mails.Add(Token, context, group: Token, receiver: Token) }, true),
            Fault.Memory => throw new InsufficientMemoryException($"No room for {Token}"),
            Fault.QueryKeys => (state with { }, true),
        };
    }

    [RaftCommand("mailed")]
    private sealed record Mailed(string Key) : ICommand<Logins, bool>
    {
        public (Logins, bool) Apply(Logins state, ApplyContext context) => (state with { Mails = state.Mails.Remove(Key) }, true);
    }

    private sealed class LoginMachine : RaftStateMachine<Logins>
    {
        public static readonly RaftQuery<Logins, string, bool> TokenOf =
            new RaftQuery<Logins, string, bool>("token", (state, token) => state.Due == token)
                .ChangedBy((SignUp command) => throw new FormatException($"No key for {command.Token}"));

        public override Logins InitialState => new(new Outbox<string>("mails"));

        public override RaftTimer<Logins>? GetNextTimer(Logins state) =>
            state.Due is { } token ? At(TimeSpan.Zero, new SignUp(token, Fault.Apply)) : null;
    }

    private sealed class Mailer : IOutboxHandler<string>
    {
        public Task HandleAsync(OutboxItem<string> item, WorkContext context, CancellationToken cancellationToken) =>
            throw new FormatException($"No mail for {item.Value}");
    }
}
