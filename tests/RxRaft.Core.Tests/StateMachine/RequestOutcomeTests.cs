using System.Linq;
using Outcome = RxRaft.Protocol.RequestOutcome<int>;

namespace RxRaft.Tests;

/// <summary>What a client may conclude from each outcome of a command.</summary>
public sealed class RequestOutcomeTests
{
    private static readonly Outcome.Failed Failure = new("IOException", "no file") { Exception = new InvalidOperationException() };

    private static readonly Outcome[] All =
    [
        new Outcome.Applied(7), new Outcome.ResultLost("too large"), Failure, new Outcome.NotLeader(S2), new Outcome.Busy("full"),
        new Outcome.Unknown { TimeoutCause = "no leader" }, new Outcome.Rejected(RejectionCause.NoQuorum, "S2 is down"),
        new Outcome.SessionExpired(SessionId.None),
    ];

    [Fact]
    public void Command_can_be_applied_without_a_result()
    {
        Assert.Equal("Applied ResultLost", GetNames(outcome => outcome.IsApplied));
        Assert.Equal("Applied", GetNames(outcome => outcome.HasResult));
    }

    [Fact]
    public void Only_temporary_outcomes_are_retried() => Assert.Equal("NotLeader Busy Unknown", GetNames(outcome => outcome.IsRetryable));

    [Fact]
    public void Only_refusals_are_known_to_have_had_no_effect() =>
        Assert.Equal("NotLeader Busy Rejected SessionExpired", GetNames(outcome => outcome.HadNoEffect));

    [Fact]
    public void Mapping_changes_only_the_result() =>
        Assert.Equal([new Outcome.Applied(8), .. All[1..]], All.Select(outcome => outcome.Map(result => result + 1)));

    [Fact]
    public void Mapping_keeps_the_exception() =>
        Assert.Same(Failure.Exception, Assert.IsType<Outcome.Failed>(Failure.Map(result => result + 1)).Exception);

    [Fact]
    public void Failures_are_compared_without_the_exception_because_other_nodes_lack_it()
    {
        var remote = Assert.IsType<Outcome.Failed>(Failure.WithoutException());

        Assert.Null(remote.Exception);
        Assert.Equal(Failure, remote);
        Assert.NotEqual(Failure, remote with { Message = "other" });
        Assert.NotEqual(Failure, remote with { ExceptionType = "other" });
    }

    private static string GetNames(Func<Outcome, bool> isSelected) =>
        string.Join(' ', All.Where(isSelected).Select(outcome => outcome.GetType().Name));
}
