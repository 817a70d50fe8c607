using System.Linq;
using System.Reactive.Linq;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>An exception in <c>Apply</c> is the result of its command.</summary>
public sealed class FailedCommandTests
{
    [Fact]
    public void Client_gets_the_exception_and_every_node_keeps_its_state_also_on_replay()
    {
        using var cluster = Accounts.Start(new OldAccount());
        cluster.Await(cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(5)));

        var failure = Assert.Throws<CommandFailedException>(() => cluster.Await(cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(0))));
        cluster.Deploy(new OldAccount(), S1, S2);

        Assert.Equal("nothing to deposit", Assert.IsType<ArgumentException>(failure.InnerException).Message);
        Assert.All(cluster.Nodes, node => Assert.Equal(5, cluster.Await(cluster.Old(node).ReadAsync(state => state.Balance))));
    }

    [Fact]
    public void Every_node_reports_the_command_without_its_content()
    {
        using var cluster = Accounts.Start(new OldAccount());
        var problems = Seq<string>();
        cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(step => step.Transition.Reasons).OfType<Reason.CommandFailed>()
            .Subscribe(reason => problems = problems.Add(reason.Problem));

        _ = cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(0));
        cluster.RunFor(TimeSpan.FromSeconds(2));

        const string expected = "ArgumentException: nothing to deposit (command: '$type')";
        Assert.Equal([expected, expected, expected], problems.ToArray());
    }

    [Fact]
    public void Flood_of_failed_commands_is_counted_instead_of_logged()
    {
        using var cluster = Accounts.Start(new OldAccount());
        var problems = Seq<string>();
        cluster[S1].Transitions.SelectMany(step => step.Reasons).OfType<Reason.CommandFailed>()
            .Subscribe(reason => problems = problems.Add(reason.Problem));

        for (var i = 0; i < 50; i++) _ = cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(0));
        cluster.RunFor(TimeSpan.FromSeconds(12));
        _ = cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(0));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(11, problems.Count);
        Assert.Matches("40 earlier failures were not logged", problems.Last);
    }
}
