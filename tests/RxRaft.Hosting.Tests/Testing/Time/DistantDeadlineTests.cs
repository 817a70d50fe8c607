using System.Collections.Immutable;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Time;

/// <summary>A swarm finds a mistake that shows only at a deadline of 30 days.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class DistantDeadlineTests
{
    private const string Rule = "no paid trial expires";

    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Swarm_of_hosts_finds_that_a_paid_trial_expires(bool usesWallClock) =>
        Assert.Equal(Rule, Swarm.Evaluate(seed: 1, swarm => WithTrials(swarm, new(usesWallClock, HasMistake: true))).Failures[0].Rule);

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Swarm_of_hosts_reaches_the_deadline_of_the_correct_application(bool usesWallClock) =>
        Swarm.Run(seed: 1, swarm => WithTrials(swarm, new(usesWallClock, HasMistake: false)));

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Workload_finds_that_an_expiry_is_not_deterministic(bool usesWallClock)
    {
        var failure = Assert.Throws<SwarmFailedException>(() =>
            Swarm.Run([1, 2, 3], swarm => swarm.WithWorkload(CreateWorkload(new(usesWallClock, HasMistake: false, DrawsId: true)))));

        Assert.Equal(SimulationFailure.Determinism, failure.Failure.Rule);
    }

    [Fact]
    public void Workload_finds_that_an_expiry_throws()
    {
        var failure = Assert.Throws<SwarmFailedException>(() =>
            Swarm.Run([1, 2, 3], swarm => swarm.WithWorkload(CreateWorkload(new(UsesWallClock: true, HasMistake: false, Throws: true)))));

        Assert.Contains("the expiry is broken", failure.Message, StringComparison.Ordinal);
        Assert.Contains($"{nameof(DistantDeadlineTests)}.cs", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Workload_of_the_correct_state_machine_passes() => Swarm.Run(
        Enumerable.Range(1, Math.Min(CampaignSeeds.Count, 60)).Select(seed => (ulong)seed),
        swarm => swarm.WithWorkload(CreateWorkload(new(UsesWallClock: swarm.Seed % 2 == 0, HasMistake: false))));

    private static Workload<Trials> CreateWorkload(Rules rules) =>
        new(new TrialMachine(rules), (random, number, _) => new BeginTrial(number, IsPaid: random.NextBool(0.5)));

    private static void WithTrials(Swarm swarm, Rules rules)
    {
        var (count, seen) = (0, new TrialMachine(rules).InitialState);
        swarm.WithNodes(services => services.AddRaft(_ => { }).AddStateMachine(new TrialMachine(rules)))
            .WithRequests(async services =>
            {
                var trials = services.GetRequiredService<IRaftClient<Trials>>();
                await trials.ProposeAsync(new BeginTrial(++count, IsPaid: count % 2 == 0));
                seen = await trials.ReadStateAsync();
            })
            .Always(Rule, () => seen.ExpiredPaid == 0)
            .Sometimes("a trial expires", () => seen.Expired > 0);
    }

    private sealed record Rules(bool UsesWallClock, bool HasMistake, bool DrawsId = false, bool Throws = false);

    /// <param name="Open">The end of each trial, in ticks of the clock that the rules choose.</param>
    private sealed record Trials(
        Rules Rules, ImmutableSortedSet<(long End, int Id, bool IsPaid)> Open, int Expired, int ExpiredPaid, Guid Receipt)
    {
        public long GetTime(ApplyContext context) => Rules.UsesWallClock ? context.WallClock.UtcTicks : context.ElapsedTime.Ticks;
    }

    [RaftCommand("begin")]
    private sealed record BeginTrial(int Id, bool IsPaid) : ICommand<Trials, bool>
    {
        public (Trials, bool) Apply(Trials trials, ApplyContext context) =>
            (trials with { Open = trials.Open.Add((trials.GetTime(context) + Month.Ticks, Id, IsPaid)) }, true);
    }

    [RaftCommand("end")]
    private sealed record EndTrial(int Id) : ICommand<Trials, bool>
    {
        public (Trials, bool) Apply(Trials trials, ApplyContext context)
        {
            if (trials.Open.IsEmpty || trials.Open.Min.Id != Id) return (trials, false);
            if (trials.Rules.Throws) throw new InvalidOperationException("the expiry is broken");

            var (trial, rules) = (trials.Open.Min, trials.Rules);
            var rest = trials with { Open = trials.Open.Remove(trial), Receipt = rules.DrawsId ? Guid.NewGuid() : Guid.Empty };
            return trial.IsPaid && !rules.HasMistake
                ? (rest, false)
                : (rest with { Expired = rest.Expired + 1, ExpiredPaid = rest.ExpiredPaid + (trial.IsPaid ? 1 : 0) }, true);
        }
    }

    private sealed class TrialMachine(Rules rules) : RaftStateMachine<Trials>
    {
        public override Trials InitialState => new(rules, [], 0, 0, Guid.Empty);

        public override RaftTimer<Trials>? GetNextTimer(Trials trials) => trials.Open.IsEmpty ? null
            : rules.UsesWallClock ? At(new DateTimeOffset(trials.Open.Min.End, TimeSpan.Zero), new EndTrial(trials.Open.Min.Id))
            : At(new TimeSpan(trials.Open.Min.End), new EndTrial(trials.Open.Min.Id));
    }
}
