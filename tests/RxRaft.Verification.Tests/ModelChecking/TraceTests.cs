using System.Text.RegularExpressions;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Tests;

public sealed class TraceTests
{
    [Fact]
    public void Transcript_has_a_line_for_each_step_reason_and_message()
    {
        var lines = FindTraceToLeader().ToTranscript().Split('\n');

        Assert.Matches(@"^        step 1  (S[123])  its election timeout expires$", lines[0]);
        Assert.Contains(lines, line => Regex.IsMatch(line, @"^        step 1  S\d  Pre-vote started by S\d for T1$"));
        Assert.Contains(lines, line => Regex.IsMatch(line, @"^        step 1  S\d -> S\d  PreVote T0 R1, last log entry T0#0$"));
        Assert.Matches(@"^Node S\d's own invariant violated: .*no leader allowed.*$", lines[^2]);
    }

    [Fact]
    public void Mermaid_diagram_has_participants_messages_and_the_violation()
    {
        var lines = FindTraceToLeader().ToMermaid().Split('\n');

        Assert.Equal(["sequenceDiagram", "    participant S1", "    participant S2", "    participant S3"], lines[..4]);
        Assert.Contains(lines, line => Regex.IsMatch(line, @"^    S\d->>S\d: PreVote T0 R1, last log entry T0#35;0$"));
        Assert.Matches(@"^    Note over S1,S3: Node S\d's own invariant violated<br/>.*no leader allowed.*$", lines[^2]);
        Assert.DoesNotContain(lines, line => Regex.IsMatch(line, "#(?!35;|59;)|(?<!#35|#59);"));
    }

    [Fact]
    public void Replay_with_another_algorithm_reports_an_impossible_step() =>
        Assert.True(FindTraceToLeader().Replay((state, _) => state.ToTransition()).Exists(violation => violation.Property == "Replay"));

    /// <summary>Returns the shortest trace of a node that becomes leader.</summary>
    private static Trace FindTraceToLeader() => ModelChecker.Run(new CheckOptions
    {
        Workers = 1,
        Step = (state, input) => Raft.Step(state, input) is var step && step.State.Role is Role.Leader
            ? throw new InvariantViolationException("no leader allowed")
            : step,
    }).Counterexample.Map(violation => violation.Trace).IfNone(() => throw new InvalidOperationException("no counterexample"));
}
