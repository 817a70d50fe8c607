using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

[Trait(Category.Name, Category.Integration)]
public sealed class NamedMachineTimerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Timer_of_a_named_state_machine_is_on_time_while_those_of_the_main_one_never_end(bool setsItselfToNow)
    {
        var machine = new Expiry { GivenName = "expiry" };
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { })
                .AddStateMachine(new Endless(setsItselfToNow)).AddStateMachine(machine));
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.Network.Faults = NetworkFaults.None with { MinLatency = Expiry.Delay / 50, MaxLatency = Expiry.Delay / 50 };
        var client = cluster.Invoke(ServiceCluster.S1, services => services.GetPlainClient<TimeSpan, bool, int>());
        cluster.Await(cluster.Invoke(ServiceCluster.S1, _ => client.ProposeAsync(true)));

        cluster.RunFor(1.2 * Expiry.Delay);

        Assert.Equal(TimeSpan.Zero, cluster.Await(cluster.Invoke(ServiceCluster.S1, _ => client.ReadStateAsync())));
    }

    /// <summary>A timer that is always due. Each step has another command.</summary>
    private sealed class Endless(bool setsItselfToNow) : PlainStateMachine<(TimeSpan Due, long Step), long, int>
    {
        public override (TimeSpan Due, long Step) InitialState => default;

        public override RaftTimer<(TimeSpan Due, long Step)>? GetNextTimer((TimeSpan Due, long Step) state) => At(state.Due, state.Step);

        public override ((TimeSpan Due, long Step) State, int Result) Apply(
            (TimeSpan Due, long Step) state, long step, ApplyContext context) =>
            ((setsItselfToNow ? context.ElapsedTime : state.Due, step + 1), 0);
    }

    /// <summary>True sets a deadline, and its timer clears it.</summary>
    private sealed class Expiry : PlainStateMachine<TimeSpan, bool, int>
    {
        public static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

        public override TimeSpan InitialState => TimeSpan.Zero;

        public override RaftTimer<TimeSpan>? GetNextTimer(TimeSpan due) => due == TimeSpan.Zero ? null : At(due, false);

        public override (TimeSpan State, int Result) Apply(TimeSpan due, bool sets, ApplyContext context) =>
            (sets ? context.ElapsedTime + Delay : TimeSpan.Zero, 0);
    }
}
