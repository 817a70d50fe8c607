using System.Collections.Generic;
using System.Linq;
using System.Reactive.Disposables;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

/// <summary>Repetitions, traces, and the mistakes of a test.</summary>
public sealed class SwarmTests
{
    private static readonly Fault[] Harmless = [.. "abcdefg".Select(name => new Fault($"harmless {name}", _ => { }))];

    private static readonly Workload<int> Workload = new(new Counter(), (_, _, _) => new Plain<int, int, int>(1));

    [Fact]
    public void Seed_repeats_its_trace()
    {
        var first = Trace(seed: 2);

        Assert.Equal(first, Trace(seed: 2));
        Assert.NotEqual(first, Trace(seed: 3));

        static List<string> Trace(ulong seed)
        {
            List<string> lines = [];
            Swarm.Evaluate(
                seed, swarm => swarm.WithCounter().WithRequests(IncrementAsync).With(Faults.KillProcess, Faults.Pause), lines.Add);
            return lines;
        }
    }

    [Fact]
    public void Trace_has_only_the_faults_that_matter()
    {
        var trace = Assert.Throws<SwarmFailedException>(() => Swarm.Run(seed: 6, FailAfterTwoFaults)).Message;

        Assert.Contains(Swarm.Evaluate(seed: 6, FailAfterTwoFaults).Faults, name => name is not ("spark" or "gas"));
        Assert.Matches("""^Seed 6 breaks "nothing burns"\. 2 of its \d+ faults are enough:""", trace);
        Assert.Contains("s  it smells", trace, StringComparison.Ordinal);
        Assert.DoesNotContain("harmless", trace, StringComparison.Ordinal);
    }

    [Fact]
    public void Repetition_without_a_fault_keeps_the_others()
    {
        var rest = Swarm.Evaluate(seed: 6, FailAfterTwoFaults).RepeatWithout("spark");

        Assert.Empty(rest.Failures);
        Assert.Contains("gas", rest.Faults);
    }

    [Fact]
    public void Fake_that_outlives_a_run_is_named_as_the_reason_for_a_long_trace()
    {
        var checks = 0;

        var failure = Assert.Throws<SwarmFailedException>(() =>
            Swarm.Run(seed: 1, swarm => swarm.WithCounter().Always("few", () => ++checks < 9)));

        Assert.Contains("Create all fakes within the function", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Resource_lives_until_the_end_of_its_run()
    {
        using var resource = new BooleanDisposable();

        Swarm.Run(seed: 1, swarm => swarm.WithCounter().Always("it lives", () => !resource.IsDisposed).Use(resource));

        Assert.True(resource.IsDisposed);
    }

    [Fact]
    public void Workload_reports_a_state_machine_that_is_not_deterministic()
    {
        var workload = new Workload<Guid>(new RandomStateMachine(), (_, _, _) => new Plain<Guid, int, int>(1));

        var failure = Assert.Throws<SwarmFailedException>(() => Swarm.Run(seed: 1, swarm => swarm.WithWorkload(workload)));

        Assert.StartsWith("Seed 1 breaks \"Determinism\"", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Exception_of_the_generator_of_commands_is_the_failure()
    {
        var workload = Workload with
        {
            GenerateCommand = (random, number, state) =>
                number > 3 ? throw new InvalidOperationException("no order") : Workload.GenerateCommand(random, number, state),
        };

        var failure = Assert.Throws<SwarmFailedException>(() => Swarm.Run(seed: 1, swarm => swarm.WithWorkload(workload)));

        Assert.Contains("InvalidOperationException: no order", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Workload_chooses_from_the_same_catalogue()
    {
        var all = Swarm.Evaluate(seed: 1, swarm => swarm.WithWorkload(Workload));
        var first = Faults.OfWorkloads.Single(fault => fault.Name == all.Faults[0]);

        var fewer = Swarm.Evaluate(seed: 1, swarm => swarm.WithWorkload(Workload).Without(first));

        Assert.Equal(all.Faults.Skip(1), fewer.Faults);
        Assert.NotEqual(all.EffectCount, fewer.EffectCount);
    }

    [Fact]
    public void Fault_of_hosts_is_refused_for_a_workload() =>
        AssertRefused("needs WithNodes", swarm => swarm.WithWorkload(Workload).With(Faults.CrashLoop));

    [Fact]
    public void Empty_list_of_seeds_is_refused() => Assert.Throws<ArgumentException>(() => Swarm.Run([], swarm => swarm.WithCounter()));

    [Fact]
    public void Swarm_without_nodes_is_refused() => AssertRefused("call WithNodes", swarm => swarm.WithCounterClients(1));

    [Fact]
    public void Requests_at_no_process_are_refused() => AssertRefused(
        "Call 2 of WithRequests has sent no request",
        swarm => swarm.WithCounter().WithRequests(IncrementAsync).WithRequests(IncrementAsync, at: process => !process.IsNode));

    [Fact]
    public void Requests_of_the_next_release_need_no_upgrade_in_every_seed() => Assert.Empty(
        Swarm.Evaluate(seed: 1, swarm => swarm.WithCounter().WithRequests(IncrementAsync, at: one => one.HasNextRelease)).Failures);

    [Fact]
    public void Requests_that_an_idle_end_has_stopped_are_not_refused() =>
        Assert.Empty(Swarm.Evaluate(seed: 1, swarm => swarm.WithCounter().WithRequests(IncrementAsync).WithIdleEnd(() => { })).Failures);

    [Fact]
    public void Async_function_is_refused() => Assert.Throws<ArgumentException>(() => Swarm.Run(seed: 1, async _ => await Task.Yield()));

    [Fact]
    public void Second_set_of_nodes_is_refused() => AssertRefused("only once", swarm => swarm.WithCounter().WithCounter());

    [Fact]
    public void Rule_that_a_workload_would_ignore_is_refused() =>
        AssertRefused("call it alone", swarm => swarm.WithWorkload(Workload).Always("never", () => false));

    [Fact]
    public void Client_with_a_node_is_refused() =>
        AssertRefused("call AddRaftClient", swarm => swarm.WithCounter().WithClients(1, services => services.AddRaft(_ => { })));

    [Fact]
    public void Rule_that_is_added_during_the_run_is_refused() =>
        AssertRefused(
            "The simulation has started", swarm => swarm.WithCounter(register: _ => swarm.Eventually("late", () => false, Second)));

    private static void AssertRefused(string advice, Action<Swarm> configure) =>
        Assert.Contains(advice, Assert.Throws<InvalidOperationException>(() => Swarm.Run(1, configure)).Message, StringComparison.Ordinal);

    private static void FailAfterTwoFaults(Swarm swarm)
    {
        var (hasSpark, hasGas) = (false, false);
        var spark = new Fault("spark", _ => hasSpark = true) { Weight = 1_000 };
        var gas = new Fault("gas", Leak) { Weight = 1_000 };
        swarm.WithCounter().With([.. Harmless, spark, gas]).Always("nothing burns", () => !(hasSpark && hasGas));

        void Leak(Incident _)
        {
            hasGas = true;
            swarm.Note("it smells");
        }
    }

    private sealed class RandomStateMachine : PlainStateMachine<Guid, int, int>
    {
        public override Guid InitialState => Guid.Empty;

        public override (Guid State, int Result) Apply(Guid state, int command, ApplyContext context) => (Guid.NewGuid(), 0);
    }
}
