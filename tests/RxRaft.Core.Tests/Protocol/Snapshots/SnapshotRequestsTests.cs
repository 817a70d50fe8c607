using System.Linq;

namespace RxRaft.Tests;

/// <summary>§5.1: snapshots at the request of an operator.</summary>
public class SnapshotRequestsTests
{
    private static readonly Input Request = new Input.TakeSnapshot(Samples.Request(7));

    [Fact]
    public void Request_is_answered_after_the_write_that_names_the_snapshot()
    {
        Assert.Empty(CreateFollower(commit: 2).Process(Request).Into(out var waiting).Answers());

        var taken = waiting.SnapshotTaken();

        Assert.Equal(At(1, 2), Assert.IsType<Effect.Persist>(taken.Effects[0]).Snapshot.Single().LastIncluded);
        taken.Answer<RequestOutcome.Done>();
    }

    [Fact]
    public void Snapshot_that_started_before_later_entries_does_not_answer_a_request()
    {
        var waiting = CreateFollower(commit: 2).Process(Request).State.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 4)).State;
        Assert.Empty(waiting.Process(new Input.TakeSnapshot(Samples.Request(8))).Into(out waiting).Effects);

        var first = waiting.SnapshotTaken(new(At(1, 2), waiting.Configuration, Size: 1)).Into(out waiting);

        Assert.Equal(Samples.Request(7), Assert.Single(first.Answers()).Request);
        Assert.Equal(At(1, 4), Assert.Single(first.Effects.OfType<Effect.TakeSnapshot>()).LastIncluded);
        Assert.Equal(Samples.Request(8), Assert.Single(waiting.SnapshotTaken().Into(out waiting).Answers()).Request);
        Assert.Equal(At(1, 4), waiting.Snapshot.LastIncluded);
    }

    [Fact]
    public void Request_without_new_entries_is_done_at_once() =>
        CreateFollower(commit: 2).Process(Request).State.SnapshotTaken().State.Process(Request).Answer<RequestOutcome.Done>();

    [Fact]
    public void Request_before_the_first_commit_is_rejected() =>
        CreateFollower(commit: 0).Process(Request).Answer<RequestOutcome.Rejected>();

    [Fact]
    public void Failed_snapshot_rejects_the_request_with_the_cause() => Assert.EndsWith(
        "no space",
        CreateFollower(commit: 2).Process(Request).State.Process(new Input.SnapshotFailed("no space"))
            .Answer<RequestOutcome.Rejected>().Reason);

    [Fact]
    public void Node_that_stops_applying_rejects_the_waiting_request() =>
        CreateFollower(commit: 2).Process(Request).State.Process(new Input.ApplyStopped(Index(1), "too old"))
            .Answer<RequestOutcome.Rejected>();

    [Fact]
    public void Request_does_not_restart_the_transfer_of_a_snapshot()
    {
        var scenario = new TransferScenario();
        scenario.RunFor(seconds: 1);

        Assert.Contains("is sending its snapshot", scenario.Sender.Process(Request).Answer<RequestOutcome.Rejected>().Reason);
    }

    private static NodeState CreateFollower(ulong commit) => Given.Follower()
        .Receive(S2, Messages.Heartbeat(3, commit: commit) with { Entries = Logs.Entries(after: 0, 1, 1, 1, 1) }).State.Persisted().State;
}
