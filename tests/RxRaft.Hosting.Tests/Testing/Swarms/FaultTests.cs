using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

[Trait(Category.Name, Category.Integration)]
public sealed class FaultTests
{
    public static TheoryData<string> Survivable => [.. Faults.All.Select(fault => fault.Name)];

    [Theory, MemberData(nameof(Survivable))]
    [Trait(Category.Name, Category.Slow)]
    public void Fault_changes_the_run_of_a_correct_application_and_breaks_no_rule(string name)
    {
        var fault = Faults.All.Single(one => one.Name == name);
        if (fault == Faults.BusyLinks) fault = fault with { Targets = IsLeader };       // the links between followers are idle
        Fault[] faults = fault == Faults.TargetedAtRaft ? [fault with { Weight = 1 }, Faults.MemberChange] : [fault];

        var result = Swarm.Evaluate(seed: 1, swarm =>
            swarm.WithCounter(nodes: 3).WithCounterClients(1).WithRequests(IncrementAsync).With(faults));

        Assert.Empty(result.Failures);
        Assert.NotEqual(result.RepeatWithout(name).EffectCount, result.EffectCount);

        static bool IsLeader(SwarmProcess process) => process.RunningNode?.State.Role is Role.Leader;
    }

    [Fact]
    public void Outdated_disk_starts_a_host_on_an_old_image()
    {
        var trace = new List<string>();

        Swarm.Evaluate(seed: 1, swarm => swarm.WithCounter(nodes: 3).With(Faults.OutdatedDisk), trace.Add);

        Assert.Contains(trace, line => line.Contains("starts on an old image of its disk", StringComparison.Ordinal));
    }

    [Fact]
    public void Scale_up_makes_voters_of_a_majority_of_new_hosts_and_removes_them_again()
    {
        var sizes = new List<int>();

        Swarm.Run(seed: 1, swarm => swarm.WithCounter(nodes: 3).With(Faults.ScaleUp).WithRequests(services =>
        {
            var state = services.GetNode().State;
            if (state.Role is Role.Leader) sizes.Add(state.Configuration.Members.Count(state.Configuration.IsVoter));
            return IncrementAsync(services);
        }));

        Assert.Equal((7, 3), (sizes.Max(), sizes[^1]));
    }

    [Fact]
    public void Timeout_change_reaches_the_nodes_of_hosts()
    {
        var timeouts = new List<TimeSpan>();

        Swarm.Run(seed: 1, swarm => swarm.WithCounter().With(Faults.TimeoutChange).WithRequests(services =>
        {
            timeouts.Add(services.GetNode().State.Options.MinElectionTimeout);
            return IncrementAsync(services);
        }));

        Assert.True(timeouts[^1] < timeouts[0]);
    }

    [Fact]
    public void Burst_lasts_while_its_requests_get_answers() => Swarm.Run(seed: 2, swarm =>
    {
        var queue = Task.CompletedTask;
        swarm.WithCounter().With(Faults.Burst).WithRequests(services => queue = ServeAsync(services.GetRequiredService<TimeProvider>()));

        async Task ServeAsync(TimeProvider time)
        {
            await queue;
            await Task.Delay(Second / 5, time);
        }
    });

    [Fact]
    public void Each_request_of_a_burst_needs_an_answer() => AssertBreaks(RuleKind.Liveness, "requests are answered", swarm =>
    {
        var count = 0;
        swarm.WithCounter().With(Faults.Burst).WithRequests(_ => ++count == 500 ? new TaskCompletionSource().Task : Task.CompletedTask);
    });

    [Fact]
    public void Client_is_healed_although_the_nodes_have_the_same_count_and_registration() => Swarm.Run(seed: 1, swarm =>
    {
        Action<SwarmProcess, IServiceCollection> register = (process, services) =>
            (process.IsNode ? services.AddRaft(_ => { }) : services.AddRaftClient(_ => { })).AddWorkers();
        swarm.Without(Faults.Default).WithNodes(1, register).WithClients(1, register)
            .With(MakeLasting(new("plague", _ => { }) { Targets = process => !process.IsNode }))
            .Eventually("the client is healed", () => swarm.Processes[1].IsHealthy, within: Second);
    });

    [Fact]
    public void Only_a_majority_and_one_client_are_healed()
    {
        var plagues = "abcdefg".Select(name => MakeLasting(new($"{name}", _ => { }) { Targets = process => process.IsHealthy }));
        List<bool>? healthy = null;

        Swarm.Run(seed: 6, swarm => swarm.WithCounter(nodes: 3).WithCounterClients(2).With([.. plagues]).Eventually("seen", () =>
        {
            healthy ??= [.. swarm.Processes.Where(process => process.IsHealthy).Select(process => process.IsNode)];
            return true;
        }, Second));

        Assert.Equal([true, true, false], healthy);
    }

    [Fact]
    public void Restore_loses_only_what_was_acknowledged_since_the_reported_time()
    {
        List<(TimeSpan At, int Count)> answers = [];
        var (kept, answersBefore) = (0, 0);

        Swarm.Run(seed: 1, swarm => swarm.WithCounter(nodes: 3).With(Faults.Restore)
            .WithRequests(async services =>
            {
                var count = await IncrementAsync(services);
                answers.Add((swarm.Now, count));
            })
            .DataLosses.Subscribe(since => (kept, answersBefore) = (answers.Count(answer => answer.At < since), answers.Count)));

        Assert.InRange(answers[answersBefore..].Min(answer => answer.Count), kept + 1, answersBefore);
    }

    [Fact]
    public void Clone_has_the_data_of_the_original_but_its_own_fakes() => AssertBreaks(RuleKind.Safety, "it begins with 1", swarm =>
    {
        List<int> counts = [];
        swarm.WithCounter().With(Faults.Clone)
            .WithRequests(async services => counts.Add(await IncrementAsync(services)))
            .AlwaysInClone("it begins with 1", () => counts is [] or [1, ..]);
    });

    [Fact]
    public void Upgrade_reaches_the_nodes_first_and_then_lifts_their_hold()
    {
        List<string> starts = [];

        Swarm.Run(seed: 1, swarm => swarm.WithCounter().WithCounterClients(1).With(Faults.Upgrade).Always("seen", () =>
        {
            starts.AddRange(swarm.Processes.Where(one => one.HasNextRelease).Select(one => $"{one}, holds {one.HoldUpgrades}"));
            return true;
        }));

        Assert.Equal(["S1, holds True", "client 1, holds True", "S1, holds False"], starts.Distinct());
    }
}
