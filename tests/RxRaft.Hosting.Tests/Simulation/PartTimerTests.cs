using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

[Trait(Category.Name, Category.Integration)]
public sealed class PartTimerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Timer_of_a_part_is_on_time_while_those_of_the_main_state_machine_never_end(bool setsItselfToNow)
    {
        var part = new RaftPart<TimeSpan, bool, int>("expiry", new Expiry());
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1)
            .WithServices((_, services) => services.AddRaft(_ => { }, new Endless(setsItselfToNow)).AddPart(part));
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.Network.Faults = NetworkFaults.None with { MinLatency = Expiry.Delay / 50, MaxLatency = Expiry.Delay / 50 };
        var client = cluster.Invoke(ServiceCluster.S1, services => services.GetRequiredService<IRaftClient<TimeSpan, bool, int>>());
        cluster.Await(cluster.Invoke(ServiceCluster.S1, _ => client.ProposeAsync(true)));

        cluster.RunFor(1.2 * Expiry.Delay);

        Assert.Equal(TimeSpan.Zero, cluster.Await(cluster.Invoke(ServiceCluster.S1, _ => client.ReadStateAsync())));
    }

    /// <summary>A timer that is always due. Each step has another command.</summary>
    private sealed class Endless(bool setsItselfToNow) : JsonStateMachine<(TimeSpan Due, long Step), long, int>
    {
        public override (TimeSpan Due, long Step) InitialState => default;

        public override Option<Timer<long>> GetNextTimer((TimeSpan Due, long Step) state) => At(state.Due, state.Step);

        public override ((TimeSpan Due, long Step) State, int Result) Apply(
            (TimeSpan Due, long Step) state, long step, ApplyContext context) =>
            ((setsItselfToNow ? context.ElapsedTime : state.Due, step + 1), 0);
    }

    /// <summary>True sets a deadline, and its timer clears it.</summary>
    private sealed class Expiry : JsonStateMachine<TimeSpan, bool, int>
    {
        public static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

        public override TimeSpan InitialState => TimeSpan.Zero;

        public override Option<Timer<bool>> GetNextTimer(TimeSpan due) => due == TimeSpan.Zero ? None : At(due, false);

        public override (TimeSpan State, int Result) Apply(TimeSpan due, bool sets, ApplyContext context) =>
            (sets ? context.ElapsedTime + Delay : TimeSpan.Zero, 0);
    }
}
