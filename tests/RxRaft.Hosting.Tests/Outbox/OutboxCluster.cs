using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <param name="Add">The texts of new letters. The part before a colon is the group, and that after an @ the receiver.</param>
/// <param name="Remove">A key.</param>
public sealed record PostCommand(string[]? Add = null, string? Remove = null, bool Throws = false);

internal sealed class PostStateMachine : PlainStateMachine<Outbox<string>, PostCommand, int>
{
    public override Outbox<string> InitialState => new("post");

    public static void AddOutbox(
        StateMachineBuilder<Outbox<string>> post, Func<string, PostCommand>? done = null, OutboxOptions? options = null) =>
        post.AddOutbox<string, TestHandler>(
            outbox => outbox, key => new Plain<Outbox<string>, PostCommand, int>(done?.Invoke(key) ?? new(Remove: key)), options);

    public override (Outbox<string> State, int Result) Apply(Outbox<string> outbox, PostCommand command, ApplyContext context)
    {
        if (command.Throws) throw new InvalidOperationException("no");
        foreach (var text in command.Add ?? [])
            outbox = outbox.Add(text, context, text.Split(':') is [var group, _] ? group : null, text.Split('@').ElementAtOrDefault(1));
        return (command.Remove is { } key ? outbox.Remove(key) : outbox, 0);
    }
}

internal sealed record Delivery(NodeId Node, OutboxItem<string> Item, Term Term, TimeSpan At, TimeProvider Time, CancellationToken Token)
{
    public Task Sleep(double seconds, bool obeysToken = true)
    {
        var time = Time;
        return Task.Delay(TimeSpan.FromSeconds(seconds), time, obeysToken ? Token : CancellationToken.None);
    }
}

internal sealed class TestHandler(Func<OutboxItem<string>, Term, CancellationToken, Task> deliver, Action? onDisposed = null)
    : IOutboxHandler<string>, IDisposable
{
    public WorkContext? Injected { get; init; }

    public Task HandleAsync(OutboxItem<string> item, WorkContext context, CancellationToken cancellationToken)
    {
        Assert.Same(Injected ?? context, context);
        return deliver(item, Term.FromFencingToken(context.FencingToken), cancellationToken);
    }

    public void Dispose() => onDisposed?.Invoke();
}

/// <summary>Three simulated hosts with an outbox, whose handler is a function of the test.</summary>
internal sealed class OutboxCluster : VirtualCluster<Outbox<string>, PostCommand, int>
{
    public OutboxCluster(
        Func<Delivery, Task>? deliver = null, Func<string, PostCommand>? done = null, Action<RaftOptions>? configure = null,
        Func<NodeId, int>? getPriority = null, OutboxOptions? limits = null)
    {
        Create(Defaults with { MaxClockDrift = 0 }, Register).Start();
        Run(5);

        void Register(NodeId node, IServiceCollection services)
        {
            services.AddHealthChecks().AddRaft();
            services.AddScoped(provider => new TestHandler(
                (item, term, token) =>
                {
                    Deliveries.Add(new(node, item, term, Now, provider.GetRequiredService<TimeProvider>(), token));
                    return deliver?.Invoke(Deliveries[^1]) ?? Task.CompletedTask;
                },
                () => DisposedCount++)
            { Injected = provider.GetRequiredService<WorkContext>() });
            if (getPriority is not null)
                services.Configure<RaftOptions>(raft => raft.Protocol = raft.Protocol with { LeaderPriority = getPriority(node) });
            services.AddRaft(raft => configure?.Invoke(raft))
                .AddStateMachine(new PostStateMachine(), post => PostStateMachine.AddOutbox(post, done, limits));
        }
    }

    private TimeSpan Now => Cluster.Now;

    /// <summary>Every call of a handler.</summary>
    public List<Delivery> Deliveries { get; } = [];

    public int DisposedCount { get; private set; }

    public IEnumerable<string> Texts => Deliveries.Select(delivery => delivery.Item.Value);

    public IEnumerable<string> Waiting => LeaderNode.LatestState.State.Items.Select(item => item.Value);

    public OutboxCluster Add(params string[] texts) => Propose(new(texts));

    public OutboxCluster Propose(PostCommand command)
    {
        _ = LeaderNode.ProposeAsync(command);
        return this;
    }

    public OutboxCluster Run(double seconds)
    {
        Advance(seconds);
        return this;
    }

    /// <summary>Returns the backoffs between the attempts for a text, in whole seconds.</summary>
    public IEnumerable<int> GetBackoffs(string text)
    {
        var times = Deliveries.Where(delivery => delivery.Item.Value == text).Select(delivery => delivery.At).ToList();
        return times.Zip(times.Skip(1), (first, second) => (int)Math.Round((second - first).TotalSeconds));
    }
}
