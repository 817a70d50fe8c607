using System.Buffers;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>§6.3: a session expires when it has had no command for the lifetime in its entry, at the same index on every node.</summary>
public class SessionLifetimeTests
{
    private static readonly SessionId First = new(1), Second = new(2);

    /// <summary>Two sessions with lifetimes of 10 s and 100 s. Each has applied a command at time 0.</summary>
    private static readonly ReplicatedState<string> Used =
        Apply(ReplicatedState.CreateInitial(TextStateMachine.Instance), Open(10), Open(100), Command(First, 1, 0), Command(Second, 1, 0));

    [Theory]
    [InlineData(10, true)]
    [InlineData(11, false)]
    public void Session_expires_with_its_results_after_its_own_lifetime(int seconds, bool isKept)
    {
        var state = Apply(Used, Command(Second, 2, seconds));

        Assert.Equal(isKept, state.Sessions.ById.ContainsKey(First));
        Assert.Equal(!isKept, state.Apply(Command(First, 1, 0)).Outcome.Case is RequestOutcome<RaftResult>.SessionExpired);
    }

    [Fact]
    public void Each_command_restarts_the_lifetime_also_a_repeated_one()
    {
        var state = Apply(Used, Command(First, 2, 8), Command(First, 2, 8), Command(Second, 2, 8));

        Assert.True(state.Sessions.ById.ContainsKey(First));
    }

    [Fact]
    public void Retry_after_a_long_outage_gets_its_result() =>
        Assert.Equal(TextResults.Applied(null), Used.Apply(Command(First, 1, 1_000)).Outcome);

    [Fact]
    public void Time_before_a_session_was_opened_does_not_count()
    {
        var state = Apply(Used, Open(10), Command(Second, 2, 50));
        var opened = new SessionId(Used.LastApplied.Next.Value);

        Assert.True(state.Sessions.ById.ContainsKey(opened));
        Assert.False(Apply(state, Command(Second, 3, 11)).Sessions.ById.ContainsKey(opened));
    }

    [Fact]
    public void Expired_session_does_not_take_the_place_of_a_living_one()
    {
        var state = Apply(Used, Command(First, 2, 0), Command(SessionId.None, 1, 11), Open(10) with { MaxSessions = 2 });

        Assert.True(state.Sessions.ById.ContainsKey(Second));
    }

    [Fact]
    public void Steady_arrivals_stay_within_MaxSessions_and_do_not_evict_a_busy_session()
    {
        var state = Used;
        for (var sequence = 2UL; sequence < 100; sequence++)
        {
            state = Apply(state, Command(First, sequence, 1), Open(100) with { MaxSessions = 3 });

            Assert.Equal(3, state.Sessions.ById.Count);
            Assert.True(state.Sessions.ById.ContainsKey(First));
        }
    }

    [Fact]
    public void Outcomes_do_not_depend_on_batches_or_snapshots()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var (uninterrupted, restored) = (Used.ToBuilder(), Used);
            for (var i = 0; i < 60; i++)
            {
                var session = new SessionId(restored.LastApplied.Value - (ulong)random.Next(4));
                if (random.NextDouble() < 0.7) session = restored.Sessions.ById.Keys.Append(First).OrderBy(_ => random.Next()).First();
                Payload payload = random.Next(5) == 0
                    ? Open(5 + random.Next(10)) with { MaxSessions = 3 }
                    : Command(session, 1 + (ulong)random.Next(9), random.Next(6));

                var expected = TextStateMachine.Instance.Apply(uninterrupted, new(new(T(1), restored.LastApplied.Next), payload));
                (restored, var outcome) = Restore(restored).Apply(payload);

                Assert.True(expected == outcome, $"seed {seed}: {expected}, but {outcome} after a snapshot");
            }
        }
    }

    private static Payload.OpenSession Open(int seconds) =>
        new(Samples.Request(1), MaxSessions: 8) { Lifetime = TimeSpan.FromSeconds(seconds) };

    private static Payload.Command Command(SessionId session, ulong sequence, int secondsLater) =>
        TextStateMachine.CreateCommand(session, sequence, "x") with { TimeSincePrevious = TimeSpan.FromSeconds(secondsLater) };

    private static ReplicatedState<string> Apply(ReplicatedState<string> state, params Payload[] payloads) =>
        payloads.Aggregate(state, (current, payload) => current.Apply(payload).Replica);

    private static ReplicatedState<string> Restore(ReplicatedState<string> state)
    {
        var buffer = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, state, buffer);
        return ReplicatedStateFormat.Read(TextStateMachine.Instance, buffer.WrittenMemory);
    }
}
