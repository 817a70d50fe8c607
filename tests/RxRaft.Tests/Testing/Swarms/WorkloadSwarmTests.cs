using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

public sealed class WorkloadSwarmTests
{
    [Fact]
    public void Unexpected_exception_of_a_client_is_a_failure()
    {
        var queryCount = 0;
        var definition = Workloads.KeyValue with
        {
            QueryFor = command => command is KeyValueCommand.Get && queryCount++ == 0
                ? throw new InvalidOperationException("a client failed")
                : Workloads.KeyValue.QueryFor(command),
        };
        var failure = new WorkloadSwarm<StringMap>(definition).Run(1).Failure!;

        Assert.Contains("a client failed", failure.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Failure_ends_the_simulation_within_a_step()
    {
        var (getNow, failedAt) = ((Func<TimeSpan>?)null, TimeSpan.MaxValue);
        var definition = Workloads.KeyValue with
        {
            GenerateCommand = (random, number, state) =>
            {
                if (number != 3) return Workloads.KeyValue.GenerateCommand(random, number, state);

                failedAt = getNow!();
                throw new InvalidOperationException("a client failed");
            },
        };
        var swarm = new WorkloadSwarm<StringMap>(definition) { AllowedFaults = [] };

        var result = swarm.Run(1, cluster => getNow = () => cluster.ProtocolTime);

        Assert.InRange(result.VirtualTime - failedAt, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));
    }

    [Fact]
    public void Invalid_state_machine_is_reported_under_its_own_name()
    {
        var swarm = new WorkloadSwarm<List<int>>(new(new MutableList(), (_, _, _) => new Clear()));

        Assert.Contains("MutableList uses mutable types", swarm.Run(1).Failure!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Unreliable_serializer_loses_data_only_if_snapshots_are_not_read_back()
    {
        var seed = FindSeeds(plan => plan is { SerializerLossProbability: > 0.2, Options.Protocol.Snapshots.Entries: < 25 })
            .First(seed => RunWithoutReadBack(seed).Exists(failure => failure.Detail.Contains("state after", StringComparison.Ordinal)));

        Assert.Null(KeyValueSwarm.Test.Run(seed).Failure);

        static Option<SimulationFailure> RunWithoutReadBack(ulong seed)
        {
            var plan     = SwarmPlan.FromSeed(seed);
            var settings = plan.Options.Protocol with { Snapshots = plan.Options.Protocol.Snapshots with { MaxVerifiedBytes = 0 } };
            return KeyValueSwarm.Test.Run(seed, plan with { Options = plan.Options with { Protocol = settings } }).Failure;
        }
    }

    [Theory]
    [InlineData(true, "is read back with another value")]
    [InlineData(false, "differs from that of")]
    public void False_alarm_is_a_failure(bool takesSnapshots, string alarm)
    {
        var seeds = FindSeeds(plan => plan is { SerializerLossProbability: 0, Options.Configuration.Members.Count: 3 }
            && !plan.Kinds.Has(Faults.StalledApply)         // they compute no digests
            && plan.Options.Protocol.Snapshots.Entries < 25 == takesSnapshots
            && plan.Options.Protocol.StateCheckInterval.TotalSeconds < 3 != takesSnapshots);
        var definition = Workloads.KeyValue with { StateMachine = new NeverEqualStateMachine(), CheckDeterminism = false };

        // A short run can end before its nodes compare their states, and a restart can raise another alarm first.
        var failures = seeds.Select(seed => new WorkloadSwarm<StringMap>(definition).Run(seed).Failure);

        Assert.Contains(failures, failure =>
            failure?.Property == SimulationFailure.StateIntegrity && failure.Detail.Contains(alarm, StringComparison.Ordinal));
    }

    private static IEnumerable<ulong> FindSeeds(Func<SwarmPlan, bool> condition) =>
        Enumerable.Range(1, 600).Select(seed => (ulong)seed).Where(seed => condition(SwarmPlan.FromSeed(seed)));

    /// <summary>A correct store whose comparison always finds a difference, except in the initial state.</summary>
    private sealed class NeverEqualStateMachine() : StateMachineWrapper<StringMap>(KeyValueStateMachine.Instance)
    {
        private int comparisons;

        public override object GetComparedValue(StringMap state) => state.IsEmpty ? 0 : ++comparisons;
    }

    private sealed class MutableList : RaftStateMachine<List<int>>
    {
        public override List<int> InitialState => [];
    }

    [RaftCommand("clear")]
    private sealed record Clear : ICommand<List<int>, bool>
    {
        public (List<int>, bool) Apply(List<int> state, ApplyContext context) => ([], true);
    }
}
