using System.Linq;

namespace RxRaft.Tests;

public sealed class ReplayDigestsTests
{
    private static readonly StateDigest Digest = new(At(1, 4), []);
    private static readonly Input TakeSnapshot = new Input.TakeSnapshot(Samples.Request(7));

    [Fact]
    public void Digest_is_written_to_the_storage()
    {
        var step = CreateFollower(commit: 4).Process(new Input.ReplayDigestComputed(Digest));

        Assert.Equal(Digest, Assert.IsType<Effect.Persist>(Assert.Single(step.Effects)).Metadata?.ReplayDigest);
    }

    [Fact]
    public void Digest_of_an_entry_in_the_snapshot_costs_no_write()
    {
        var compacted = CreateFollower(commit: 4).Process(TakeSnapshot).State.SnapshotTaken().State;

        Assert.Empty(compacted.Process(new Input.ReplayDigestComputed(Digest)).Effects);
    }

    [Fact]
    public void Snapshot_waits_until_it_includes_the_entry_of_the_digest()
    {
        Assert.Empty(CreateReplayingFollower(Digest).Process(TakeSnapshot).Into(out var waiting).Effects);

        var step = waiting.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 4));

        Assert.Equal(At(1, 4), Assert.Single(step.Effects.OfType<Effect.TakeSnapshot>()).LastIncluded);
    }

    [Fact]
    public void Digest_of_an_entry_that_the_log_has_lost_delays_no_snapshot() =>
        Assert.Single(CreateReplayingFollower(new(At(1, 9), [])).Process(TakeSnapshot).Effects.OfType<Effect.TakeSnapshot>());

    private static NodeState CreateReplayingFollower(StateDigest digest)
    {
        var follower = CreateFollower(commit: 2);
        return follower.WithStored(follower.Identity.Stored with { ReplayDigest = digest });
    }

    private static NodeState CreateFollower(ulong commit) => Given.Follower()
        .Receive(S2, Messages.Heartbeat(3, commit: commit) with { Entries = Logs.Entries(after: 0, 1, 1, 1, 1) }).State.Persisted().State;
}
