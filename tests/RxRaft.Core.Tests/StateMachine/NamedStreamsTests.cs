using System.Buffers;

namespace RxRaft.Tests;

/// <summary>A claim ends the previous session of a stream and returns its exact count, whatever the order in the log is.</summary>
public sealed class NamedStreamsTests
{
    private ReplicatedState<string> state = ReplicatedState.CreateInitial(TextStateMachine.Instance);

    [Fact]
    public void Command_of_the_previous_run_is_not_applied_after_the_claim()
    {
        var first = Run("a", "b");

        AssertCount(2, CreateClaim());

        Assert.Equal("ab", state.Write(first.Session, 3, "c").State);
    }

    [Fact]
    public void Count_adds_up_all_runs_without_repeated_and_early_commands()
    {
        Run("a", "b");
        var second = Run("c");
        state = state.Write(second.Session, 1, "c").Write(second.Session, 3, "e");

        AssertCount(3, CreateClaim());
    }

    [Fact]
    public void Delayed_claims_do_not_disturb_the_current_run()
    {
        var forgetting = CreateClaim() with { Forgets = true };
        var first = Run("a");
        var second = Run("b");

        AssertRejected(RejectionCause.StreamFenced, first);
        AssertRejected(RejectionCause.StreamFenced, forgetting);
        AssertCount(2, second);

        Assert.Equal("abc", state.Write(second.Session, 2, "c").State);
    }

    [Fact]
    public void Count_survives_the_eviction_of_its_session_and_a_snapshot()
    {
        var run = Run("a");

        state = state.OpenSession(maximum: 1);
        ReloadFromSnapshot();

        Assert.False(state.Sessions.ById.ContainsKey(run.Session));
        AssertCount(1, CreateClaim());
    }

    [Fact]
    public void Run_keeps_counting_after_a_snapshot()
    {
        var run = Run("a");

        ReloadFromSnapshot();
        state = state.Write(run.Session, 2, "b");

        AssertCount(2, CreateClaim());
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Fingerprint_of_the_last_command_begins_at_library_level_2_and_survives_a_snapshot(int level, bool isKept)
    {
        state = state with { LibraryLevel = level };
        Run("a", "b");
        ReloadFromSnapshot();

        Assert.Equal(new(2, isKept ? StreamProgress.GetFingerprint("b"u8) : 0), Claim(CreateClaim()));
    }

    [Fact]
    public void Fingerprint_ignores_the_order_of_a_collection_but_not_the_place_of_a_value()
    {
        Assert.Equal(StreamProgress.GetFingerprint("""{"Tags":["a","b"]}"""u8), StreamProgress.GetFingerprint("""{"Tags":["b","a"]}"""u8));
        Assert.NotEqual(StreamProgress.GetFingerprint("""{"A":1,"B":2}"""u8), StreamProgress.GetFingerprint("""{"A":2,"B":1}"""u8));
    }

    [Fact]
    public void Session_can_claim_only_one_stream() => AssertRejected(RejectionCause.InvalidRequest, Run() with { Name = "other" });

    [Fact]
    public void Session_that_was_dropped_cannot_claim()
    {
        var claim = CreateClaim();
        state = state.OpenSession(maximum: 1);

        AssertRejected(RejectionCause.SessionExpired, claim);
    }

    private Payload.ClaimStream CreateClaim()
    {
        state = state.OpenOrderedSession();
        return new("import", new(state.LastApplied.Value));
    }

    private Payload.ClaimStream Run(params string[] commands)
    {
        var claim = CreateClaim();
        Apply(claim);
        for (var i = 0; i < commands.Length; i++) state = state.Write(claim.Session, (ulong)i + 1, commands[i]);
        return claim;
    }

    private RequestOutcome<StreamProgress> Apply(Payload.ClaimStream claim)
    {
        var builder = state.ToBuilder();
        TextStateMachine.Instance.Apply(builder, new LogEntry(new(T(1), state.LastApplied.Next), claim));
        state = builder.ReplicatedState;
        return builder.LastClaim;
    }

    private StreamProgress Claim(Payload.ClaimStream claim) => Assert.IsType<RequestOutcome<StreamProgress>.Applied>(Apply(claim)).Result;

    private void ReloadFromSnapshot()
    {
        var bytes = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, state, bytes);
        state = ReplicatedStateFormat.Read(TextStateMachine.Instance, bytes.WrittenMemory);
    }

    private void AssertCount(long count, Payload.ClaimStream claim) => Assert.Equal(count, Claim(claim).AppliedCount);

    private void AssertRejected(RejectionCause cause, Payload.ClaimStream claim) =>
        Assert.Equal(cause, Assert.IsType<RequestOutcome<StreamProgress>.Rejected>(Apply(claim)).Cause);
}
