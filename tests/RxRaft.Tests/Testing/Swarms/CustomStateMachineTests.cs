using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>Swarm tests with the state machine of a service instead of the key-value store.</summary>
public sealed class CustomStateMachineTests
{
    private static readonly Workload<long> SumWorkload = new SumStateMachine().CreateWorkload((random, _) => random.NextInt(100));

    private static readonly Workload<ImmutableDictionary<string, int>> RegisterWorkload =
        new Registers().CreateWorkload((_, number) => number);

    [Fact]
    public void Swarm_test_accepts_any_state_machine()
    {
        var correct = new WorkloadSwarm<long>(SumWorkload with { FinalCommands = [new SumStateMachine().Wrap(0)] });
        Assert.All(Enumerable.Range(1, 5), seed => Assert.Null(correct.Run((ulong)seed).Failure));

        var wrong = new WorkloadSwarm<long>(SumWorkload with { Model = new WrongSumModel() });
        Assert.Contains(
            Enumerable.Range(1, 5).Select(seed => wrong.Run((ulong)seed).Failure),
            failure => failure?.Property == SimulationFailure.Linearizability);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Tiny_limit_for_commands_does_not_fail_a_workload_with_larger_ones(int smallCount)
    {
        var workload = new SumStateMachine().CreateWorkload((_, number) => number <= smallCount ? 1 : int.MinValue);       // 11 bytes
        var test = new WorkloadSwarm<long>(workload);
        var seeds = Enumerable.Range(1, 2_000).Select(seed => (ulong)seed).Where(seed => SwarmPlan.FromSeed(seed).Options is var options
            && options.Configuration.Members.Count == 1 && options.CustomizeProtocol(new(1), options.Protocol).Limits.MaxCommandBytes < 11);

        Assert.Null(test.Run(seeds.First()).Failure);
    }

    [Fact]
    public void Failure_with_any_state_machine_can_be_shrunk()
    {
        var test = new WorkloadSwarm<long>(SumWorkload) { AlgorithmFactory = () => Defects.ReplyBeforePersisting };

        var smallest = test.Shrink(1)!.Smallest;

        Assert.Equal("Durable before sent", Assert.Single(smallest.Trace.Failures).Rule);
        Assert.Empty(smallest.Begun);
    }

    [Fact]
    public void Collections_in_states_and_results_need_no_comparer() => Assert.All(
        Enumerable.Range(1, 3), seed => Assert.Equal(Option<SimulationFailure>.None, RunRegisters(RegisterWorkload, (ulong)seed)));

    [Fact]
    public void Result_with_its_items_in_another_order_is_wrong() => Assert.Equal(
        SimulationFailure.Linearizability, RunRegisters(RegisterWorkload with { Model = new ReversedModel() }, seed: 1).Single().Property);

    [Fact]
    public void Default_comparer_sees_the_content_of_a_collection()
    {
        var (comparer, empty) = (RegisterWorkload.StateComparer, ImmutableDictionary<string, int>.Empty);
        var (state, same) = (empty.Add("a", 1).Add("b", 2), empty.Add("b", 2).Add("a", 1));

        Assert.True(comparer.Equals(state, same));
        Assert.Equal(comparer.GetHashCode(state), comparer.GetHashCode(same));
        Assert.False(comparer.Equals(state, same.SetItem("b", 3)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Cache_that_the_state_machine_does_not_compare_needs_no_comparer(bool hasModel)
    {
        var workload = new CachingStateMachine().CreateWorkload((_, number) => number);
        if (hasModel) workload = workload with { Model = new CachingStateMachine() };

        Assert.Null(new WorkloadSwarm<CachedSum>(workload).Run(1).Failure);
        Assert.False(workload.NodeStateComparer.Equals(new(Sum: 1, Cache: 0), new(Sum: 2, Cache: 0)));
    }

    [Fact]
    public void Comparer_of_references_is_reported_with_the_type_of_the_state()
    {
        var workload = new ListStateMachine().CreateWorkload((_, number) => number) with
        {
            StateComparer = EqualityComparer<List<int>>.Default,
        };

        var failure = new WorkloadSwarm<List<int>>(workload).Run(1).Failure!;

        Assert.Contains("has the same bytes as another node's, but is not equal to it", failure.Detail, StringComparison.Ordinal);
        Assert.Contains(typeof(List<int>).ToString(), failure.Detail, StringComparison.Ordinal);
    }

    private static Option<SimulationFailure> RunRegisters(Workload<ImmutableDictionary<string, int>> workload, ulong seed) =>
        new WorkloadSwarm<ImmutableDictionary<string, int>>(workload).Run(seed).Failure;

    private static int GetValue<TState>(ICommand<TState> command) => ((Plain<int>)command).Value;

    /// <summary>Keeps the last even and the last odd command, and returns the old value and the new one.</summary>
    private sealed class Registers : PlainStateMachine<ImmutableDictionary<string, int>, int, ImmutableList<int>>
    {
        public override ImmutableDictionary<string, int> InitialState => ImmutableDictionary<string, int>.Empty;

        public override (ImmutableDictionary<string, int> State, ImmutableList<int> Result) Apply(
            ImmutableDictionary<string, int> state, int command, ApplyContext context)
        {
            var key = int.IsEvenInteger(command) ? "even" : "odd";
            return (state.SetItem(key, command), [state.GetValueOrDefault(key), command]);
        }
    }

    /// <summary>Expects the new value before the old one.</summary>
    private sealed class ReversedModel : IWorkloadModel<ImmutableDictionary<string, int>>
    {
        public ImmutableDictionary<string, int> InitialState => RegisterWorkload.StateMachine.InitialState;

        public (ImmutableDictionary<string, int> State, object? Result) Apply(
            ImmutableDictionary<string, int> state, ICommand<ImmutableDictionary<string, int>> command)
        {
            var (next, result) = new Registers().Apply(state, GetValue(command), default);
            return (next, result.Reverse());
        }
    }

    private sealed class SumStateMachine : PlainStateMachine<long, int, long>
    {
        public override long InitialState => 0;

        public override (long State, long Result) Apply(long state, int command, ApplyContext context) =>
            (state + command, state + command);
    }

    private sealed record CachedSum(long Sum, int Cache);

    /// <summary>Its cache differs between the nodes.</summary>
    private sealed class CachingStateMachine : PlainStateMachine<CachedSum, int, long>, IWorkloadModel<CachedSum>
    {
        private int calls;

        public override CachedSum InitialState => new(0, 0);

        public override object GetComparedValue(CachedSum state) => state.Sum;

        public override (CachedSum State, long Result) Apply(CachedSum state, int command, ApplyContext context) =>
            (new(state.Sum + command, ++calls), state.Sum + command);

        public (CachedSum State, object? Result) Apply(CachedSum state, ICommand<CachedSum> command) =>
            (new(state.Sum + GetValue(command), 0), state.Sum + GetValue(command));
    }

    /// <summary>Expects that each command replaces the sum.</summary>
    private sealed class WrongSumModel : IWorkloadModel<long>
    {
        public long InitialState => 0;

        public (long State, object? Result) Apply(long state, ICommand<long> command) => (GetValue(command), (long)GetValue(command));
    }

    /// <summary>Its states are lists, which .NET compares by reference.</summary>
    private sealed class ListStateMachine : PlainStateMachine<List<int>, int, int>
    {
        public override List<int> InitialState => [];

        public override bool AllowsMutableTypes => true;

        public override (List<int> State, int Result) Apply(List<int> state, int command, ApplyContext context) =>
            ([.. state, command], command);
    }
}
