using System.Linq;
using System.Text.Json;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>A cluster of one node in virtual time, without the simulator. Each start can have another program, on the same data.</summary>
internal sealed class RestartableNode(bool checksDeterminism = false)
{
    private readonly TestScheduler scheduler = new();
    private readonly InMemoryStorage storage = new();
    private RaftNode? node;

    /// <summary>For the next starts.</summary>
    public string? AcceptContract { get; set; }

    /// <summary>For the next starts.</summary>
    public bool IsDevelopment { get; set; }

    public PlainNode<TState, TCommand, TResult> Start<TState, TCommand, TResult>(
        PlainStateMachine<TState, TCommand, TResult> stateMachine) => new(StartAll(stateMachine));

    public RaftNode StartAll(params RaftStateMachine[] stateMachines)
    {
        node?.StopImmediately();
        var cluster = ClusterConfiguration.Of(1);
        var started = RaftNode.Start(new()
        {
            Id = new(1),
            InitialConfiguration = cluster,
            Transport = new InMemoryNetwork(cluster).Connect(new(1)),
            Storage = storage,
            Protocol = NodeHarness.SeededSettings,
            Scheduler = scheduler,
            CheckDeterminism = checksDeterminism,
            AcceptContract = AcceptContract,
            IsDevelopment = IsDevelopment,
        }, stateMachines);
        node = started;
        Run();
        return started;
    }

    public void Run(double seconds = 2) => scheduler.AdvanceBy(TimeSpan.FromSeconds(seconds).Ticks);

    public T Await<T>(Task<T> task)
    {
        Run();
        Assert.True(task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }

    public void TakeSnapshot() => Assert.Equal(new RequestOutcome.Done(), Await(node!.Operators.TryTakeSnapshot()));

    /// <returns>The message; null if the node does not have this alarm.</returns>
    public string? FindAlarm(AlarmKind kind) => node!.Status.Alarms.FirstOrDefault(alarm => alarm.Kind == kind)?.Message;
}

/// <summary>A state machine that is made of functions. All its results are 0.</summary>
internal sealed class DelegateStateMachine<TState, TCommand>(
    Func<TState> initial, Func<TState, TCommand, TState> apply, JsonSerializerOptions? options = null)
    : PlainStateMachine<TState, TCommand, int>(options)
{
    public bool IsMutable { get; init; }

    public Func<TState, (TimeSpan Due, TCommand Command)?> NextTimer { get; init; } = _ => null;

    /// <summary>Null for a program of level 1.</summary>
    public Func<TState, TState>? Upgrade { get; init; }

    public override TState InitialState => initial();

    public override bool AllowsMutableTypes => IsMutable;

    public override int MaxFeatureLevel => Upgrade is null ? 1 : 2;

    public override (TState State, int Result) Apply(TState state, TCommand command, ApplyContext context) => (apply(state, command), 0);

    public override RaftTimer<TState>? GetNextTimer(TState state) => NextTimer(state) is var (due, command) ? At(due, command) : null;

    public override TState UpgradeState(TState state, int featureLevel) => Upgrade!(state);
}
