using System.Linq;

namespace RxRaft.Tests;

/// <summary>A positive command adds to a sum, 0 reads it, and a timer resets it with -1.</summary>
public sealed class LogOrderCheckTests
{
    private const int Read = 0, Reset = -1;

    private static readonly ExpiringSum Machine = new();

    private static readonly Workload<Sum> Workload = Machine.CreateWorkload((random, _) => random.NextInt(3)) with
    {
        QueryFor = command => command is Plain<int>(Read) ? sum => sum.Value : null,
        FinalCommands = [Wrap(Read)],
    };

    [Fact]
    public void Timer_between_two_commands_explains_their_results() =>
        Assert.True(IsLinearizable([1, Reset, 1], (1, 1), (Read, 0), (1, 1)));

    [Fact]
    public void Wrong_result_is_found() => Assert.False(IsLinearizable([1, Reset, 1], (1, 1), (1, 2)));

    [Fact]
    public void Stale_read_is_found() => Assert.False(IsLinearizable([1, 2], (1, 1), (2, 3), (Read, 1)));

    [Fact]
    public void Read_of_a_later_command_is_found() => Assert.False(IsLinearizable([1], (Read, 1), (1, 1)));

    [Fact]
    public void Lost_command_is_found() => Assert.False(IsLinearizable([1], (1, 1), (1, 1)));

    [Fact]
    public void Command_that_was_applied_twice_is_found() => Assert.False(IsLinearizable([1, 1], (1, 2)));

    [Fact]
    public void Log_in_another_order_than_the_calls_is_found() => Assert.False(IsLinearizable([2, 1], (1, 3), (2, 2)));

    [Fact]
    public void Model_of_the_test_gets_the_commands_of_timers() =>
        Assert.Null(new WorkloadSwarm<Sum>(Workload with { Model = new ExpiringSum() }).Run(1).Failure);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Swarm_with_timers_finds_stale_reads_only_where_they_are_served()
    {
        var correct = new WorkloadSwarm<Sum>(Workload);
        var defective = correct with { AlgorithmFactory = () => Defects.ServeStaleReads };

        var seed = (ulong)Enumerable.Range(1, 20).First(number =>
            defective.Run((ulong)number).Failure?.Property == SimulationFailure.Linearizability);

        Assert.Null(correct.Run(seed).Failure);
        Assert.Contains("The log gives no such result", defective.Shrink(seed)!.Explanation, StringComparison.Ordinal);
    }

    /// <param name="calls">Of one client, one after another.</param>
    private static bool IsLinearizable(int[] log, params (int Command, int Result)[] calls)
    {
        var applied = new AppliedCommandCheck<Sum>(Workload.StateMachine);
        applied.AddTimer(Wrap(Reset));
        var state = applied.InitialState;
        foreach (var (index, command) in log.Index())
            state = applied.Apply(state, Wrap(command), new(1, default, new((ulong)index + 1))).State;

        var history = calls.Aggregate(
            History<ICommand<Sum>, object?>.Empty,
            (earlier, call) => earlier.AddInvocation(1, Wrap(call.Command), default).AddReturn(1, call.Result, default));
        return applied.CheckLinearizability(history, Workload) is LinearizabilityResult<ICommand<Sum>, object?>.Linearizable;
    }

    private static ICommand<Sum> Wrap(int command) => Machine.Wrap(command);

    private sealed record Sum(int Value, TimeSpan? Until);

    private sealed class ExpiringSum : PlainStateMachine<Sum, int, int>, IWorkloadModel<Sum>
    {
        public override Sum InitialState => new(0, null);

        public override RaftTimer<Sum>? GetNextTimer(Sum sum) => sum.Until is { } until ? At(until, Reset) : null;

        public override (Sum State, int Result) Apply(Sum sum, int command, ApplyContext context) => command switch
        {
            Reset => (InitialState, 0),
            Read => (sum, sum.Value),
            _ => (new(sum.Value + command, sum.Until ?? context.ElapsedTime + TimeSpan.FromSeconds(0.2)), sum.Value + command),
        };

        public (Sum State, object? Result) Apply(Sum state, ICommand<Sum> command) => Apply(state, ((Plain<int>)command).Value, default);
    }
}
