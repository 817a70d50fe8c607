using System.Reactive.Concurrency;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

public sealed class LongDeadlineExample
{
    public enum Stage { None, Trial, Reminded, Expired }

    // begin-snippet: testing-long-deadlines
    [Fact]
    public void Trial_has_a_reminder_after_14_days_and_expires_after_30()
    {
        var scheduler = new TestScheduler();
        var options   = SimulatedClusterOptions.Create(nodes: 3, seed: 42).WithStateMachine(new Billing());
        using var cluster = new SimulatedCluster(options, scheduler).Start();
        var leader  = cluster.AwaitLeader();
        var billing = cluster.GetClient<Account>(cluster.Nodes.First(node => node != leader));
        var stages  = scheduler.CreateObserver<Stage>();

        cluster.Await(billing.ProposeAsync(new StartTrial()));
        billing.States.Select(account => account.Stage).DistinctUntilChanged().Subscribe(stages);
        scheduler.Schedule(TimeSpan.FromDays(20), () => cluster.PowerOff(leader));
        scheduler.AdvanceBy(TimeSpan.FromDays(365).Ticks);                      // a year passes at once

        Assert.Equal(
            [(Day: 0, Stage.Trial), (Day: 14, Stage.Reminded), (Day: 30, Stage.Expired)],
            stages.Messages.Select(message => (Day: Math.Round(new TimeSpan(message.Time).TotalDays, 3), message.Value.Value)));
    }
    // end-snippet

    public sealed record Account(Stage Stage, DateTimeOffset Since);

    [RaftCommand("start-trial")]
    public sealed record StartTrial : ICommand<Account, bool>
    {
        public (Account, bool) Apply(Account account, ApplyContext context) => (new(Stage.Trial, context.WallClock), true);
    }

    [RaftCommand("enter")]
    public sealed record Enter(Stage Stage) : ICommand<Account, bool>
    {
        public (Account, bool) Apply(Account account, ApplyContext context) =>
            Stage == account.Stage + 1 ? (account with { Stage = Stage }, true) : (account, false);
    }

    public sealed class Billing : RaftStateMachine<Account>
    {
        public override Account InitialState => new(Stage.None, default);

        public override RaftTimer<Account>? GetNextTimer(Account account) => account.Stage switch
        {
            Stage.Trial => At(account.Since.AddDays(14), new Enter(Stage.Reminded)),
            Stage.Reminded => At(account.Since.AddDays(30), new Enter(Stage.Expired)),
            _ => null,
        };
    }
}
