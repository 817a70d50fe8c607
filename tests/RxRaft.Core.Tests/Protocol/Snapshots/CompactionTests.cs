using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§5.1: when a node takes a snapshot, and which entries it then removes from its log.</summary>
public class CompactionTests
{
    private static readonly ProtocolOptions EveryFourEntries =
        Given.Settings with { Snapshots = new() { Entries = 4, TrailingEntries = 1 } };

    [Fact]
    public void Node_takes_snapshot_after_configured_number_of_entries()
    {
        var follower = CreateFollower(commit: 4);

        Assert.Empty(follower.Applied(3).Effects);
        Assert.Equal(At(1, 4), GetTakeSnapshot(follower.Applied(4)).LastIncluded);
    }

    [Fact]
    public void Node_takes_snapshot_after_configured_number_of_bytes()
    {
        var threeEntries = Logs.Entry(1, 1).Size * 3;
        var follower = CreateFollower(commit: 4, Given.Settings with { Snapshots = new() { Bytes = threeEntries + 1 } });

        Assert.Empty(follower.Applied(3).Effects);
        Assert.Equal(At(1, 4), GetTakeSnapshot(follower.Applied(4)).LastIncluded);
    }

    [Fact]
    public void Snapshot_includes_entries_already_queued_for_the_state_machine()
    {
        var follower = CreateFollower(commit: 9);

        Assert.Equal(At(1, 9), GetTakeSnapshot(follower.Applied(4)).LastIncluded);
    }

    [Fact]
    public void Node_takes_snapshot_when_it_has_applied_a_higher_feature_level()
    {
        var follower = CreateFollowerWithLevelRaisedAt3();

        Assert.Empty(follower.Applied(2).Effects);
        Assert.Equal(At(1, 3), GetTakeSnapshot(follower.Applied(3)).LastIncluded);
    }

    [Fact]
    public void Snapshot_of_a_higher_feature_level_keeps_no_entry_of_the_lower_one()
    {
        var started = CreateFollowerWithLevelRaisedAt3().Applied(3);
        var (last, configuration) = GetTakeSnapshot(started);

        var log = started.State.Process(new Input.SnapshotTaken(new(last, configuration, Size: 1))).State.Log;

        Assert.Equal(At(1, 3), log.Base);
    }

    [Fact]
    public void Only_one_snapshot_is_taken_at_a_time()
    {
        var takingSnapshot = CreateFollower(commit: 9).Applied(5).State;

        Assert.Empty(takingSnapshot.Applied(9).Effects);
    }

    [Theory]
    [InlineData(4, 1_000)]
    [InlineData(1_000, 4)]
    public void Snapshot_policy_counts_from_the_last_snapshot(int entries, int bytesInEntries)
    {
        var policy = new SnapshotPolicy { Entries = entries, Bytes = bytesInEntries * Logs.Entry(1, 1).Size };
        var (snapshot, follower) = CreateCompactedFollower(commit: 4, Given.Settings with { Snapshots = policy });
        follower = follower.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 8)).State;

        Assert.Equal(At(1, 4), snapshot.LastIncluded);
        Assert.Empty(follower.Applied(7).Effects);
        Assert.Equal(At(1, 8), GetTakeSnapshot(follower.Applied(8)).LastIncluded);
    }

    [Fact]
    public void Snapshot_policy_counts_from_an_installed_snapshot()
    {
        var policy = new SnapshotPolicy { Bytes = 2 * Logs.Entry(1, 1).Size };
        var follower = CreateFollower(commit: 0, Given.Settings with { Snapshots = policy });
        var snapshot = new Snapshot(At(1, 8), follower.Configuration, Size: 1);
        follower = follower.Receive(S2, new InstallSnapshot(T(3), R(2), snapshot, 0, new byte[1])).State.Applied().State;

        var oneEntry = follower.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 9)).State.Applied();
        var twoEntries = follower.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 10)).State.Applied();

        Assert.Empty(oneEntry.Effects);
        Assert.Equal(At(1, 10), GetTakeSnapshot(twoEntries).LastIncluded);
    }

    /// <summary>The node takes the first snapshot when it has applied 4 entries, but 9 are already queued.</summary>
    [Fact]
    public void Entries_in_the_last_snapshot_do_not_trigger_another()
    {
        var settings = Given.Settings with { Snapshots = new() { Bytes = 4 * Logs.Entry(1, 1).Size } };
        var follower = Given.Follower(log: Logs.Of(1, 1, 1, 1, 1, 1, 1, 1, 1)) with { Options = settings };
        var applied = follower.Receive(S2, Messages.Heartbeat(3, At(1, 9), commit: 9)).State.Applied(4);
        var compacted = applied.State
            .SnapshotTaken(new(GetTakeSnapshot(applied).LastIncluded, applied.State.Configuration, Size: 9)).State;

        Assert.Equal(At(1, 9), compacted.Snapshot.LastIncluded);
        Assert.Empty(compacted.Applied(8).Effects);
        Assert.Empty(compacted.Applied(9).Effects);
    }

    /// <summary>The entry with the first configuration may be the last one that a new learner receives.</summary>
    [Fact]
    public void New_member_takes_no_snapshot_before_it_knows_the_configuration()
    {
        var configure = new LogEntry(At(1, 5), new Payload.Configure(ClusterOf(3)));
        var newMember = Given.Started(0, ClusterConfiguration.Empty, settings: Given.Settings with { Snapshots = new() { Entries = 4 } });
        newMember = newMember.Receive(S2, Messages.Append(3, LogPosition.Zero, [1, 1, 1, 1], commit: 4)).State;

        var configured = newMember.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 5) with { Entries = Seq1(configure) }).State;

        Assert.Equal((Index(4), Index(5)), (newMember.CommitIndex, configured.CommitIndex));
        Assert.Empty(newMember.Applied(4).Effects);
        var takeSnapshot = GetTakeSnapshot(configured.Applied(4));
        Assert.Equal((At(1, 5), ClusterOf(3)), (takeSnapshot.LastIncluded, takeSnapshot.Configuration));
    }

    /// <summary>A newer snapshot would make the installation start again.</summary>
    [Theory]
    [InlineData(4, 1_000, 2 + 4 * 4)]
    [InlineData(1_000, 1, 3 + 13)]
    public void Next_snapshot_waits_for_running_installation_but_not_forever(int entries, int bytesFactor, ulong lastApplied)
    {
        var timed = (Payload.Command)Samples.Proposal(1).Payload with { TimeSincePrevious = Ms(1) };
        var bytes = 2L * Logs.Entry(1, 1).Size + LogEntry.SizeOf(Payload.Noop.Instance) + 13 * LogEntry.SizeOf(timed);
        var policy = new SnapshotPolicy { Entries = entries, Bytes = bytesFactor * bytes / 4, TrailingEntries = 1 };
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 1), settings: Given.Settings with { Snapshots = policy })
            .SnapshotTaken(new(At(1, 2), ClusterOf(3), Size: 1)).State;
        leader = leader.Receive(S3, Messages.AppendConflicted(leader, LogPosition.Zero)).State;
        Assert.IsType<FollowerProgress.Install>(leader.GetProgress(S3));
        var isWaiting = true;

        for (var sequence = 1ul; sequence <= 16 && isWaiting; sequence++)
        {
            leader = leader.Propose(Samples.Proposal(sequence)).State.Persisted().State.AcknowledgedBy(S2);
            var applied = leader.Applied();
            (leader, isWaiting) = (applied.State, applied.Effects.IsEmpty);
        }

        Assert.False(isWaiting);
        Assert.Equal(Index(lastApplied), leader.LastApplied);
    }

    [Fact]
    public void Log_keeps_only_trailing_entries_of_a_snapshot()
    {
        var takingSnapshot = CreateFollower(commit: 6).Applied(6).State;
        var snapshot = new Snapshot(At(1, 6), takingSnapshot.Configuration, Size: 9);

        var after = takingSnapshot.SnapshotTaken(snapshot);

        Assert.Equal((At(1, 5), At(1, 10)), (after.State.Log.Base, after.State.LastLog));
        Assert.Equal(new(At(1, 6), 9, DroppedEntries: 5), after.GetReason<Reason.LogCompacted>());
        Assert.Equal(
            new(T(3), None, snapshot, At(1, 5), Index(10), [], At(1, 10)), after.Persist());
    }

    [Fact]
    public void Repeated_input_about_a_taken_snapshot_is_ignored()
    {
        var (snapshot, follower) = CreateCompactedFollower(commit: 6);

        var repeated = follower.SnapshotTaken(snapshot);

        Assert.Same(follower.Log, repeated.State.Log);
        Assert.Equal(new(S1, snapshot.LastIncluded, Index(6)), repeated.GetReason<Reason.SnapshotIgnored>());
    }

    [Fact]
    public void Next_snapshot_drops_the_entries_since_the_last_one()
    {
        var (_, follower) = CreateCompactedFollower(commit: 4);
        var takingSnapshot = follower.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 8)).State.Applied(8).State;

        var after = takingSnapshot.SnapshotTaken(new Snapshot(At(1, 8), takingSnapshot.Configuration, Size: 9));

        Assert.Equal((At(1, 3), At(1, 7)), (follower.Log.Base, after.State.Log.Base));
        Assert.Equal(new(At(1, 8), 9, DroppedEntries: 4), after.GetReason<Reason.LogCompacted>());
    }

    [Fact]
    public void Snapshot_contains_the_configuration_in_force_at_its_last_entry()
    {
        var configure = new LogEntry(At(1, 5), new Payload.Configure(ClusterOf(5)));
        var log = Logs.Of(1, 1, 1, 1).WithSnapshot(Snapshot.CreateInitial(ClusterOf(3)), LogPosition.Zero).Append(Seq1(configure));
        var follower = Given.Follower(log: log) with { Options = EveryFourEntries };
        follower = follower.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 4)).State;

        var takeSnapshot = GetTakeSnapshot(follower.Applied(4));
        var after = follower.Applied(4).State
            .SnapshotTaken(new(takeSnapshot.LastIncluded, takeSnapshot.Configuration, Size: 1)).State;

        Assert.Equal(ClusterOf(5), follower.Configuration);
        Assert.Equal(ClusterOf(3), takeSnapshot.Configuration);
        Assert.Equal((ClusterOf(5), ClusterOf(3)), (after.Configuration, after.Log.ConfigurationAt(Index(4))));
    }

    [Fact]
    public void Snapshot_configuration_is_in_force_again_if_a_later_one_is_deleted()
    {
        var (_, follower) = CreateCompactedFollower(commit: 4);
        var configure = new LogEntry(At(3, 11), new Payload.Configure(ClusterOf(5)));
        follower = follower.Receive(S2, new AppendEntries(T(3), R(2), At(1, 10), Seq1(configure), Index(4))).State;

        var after = follower.Receive(S3, Messages.Append(4, At(1, 10), [4])).State;

        Assert.Equal((ClusterOf(5), ClusterOf(3)), (follower.Configuration, after.Configuration));
    }

    [Fact]
    public void Own_snapshot_is_ignored_if_a_newer_one_was_installed_meanwhile()
    {
        var takingSnapshot = CreateFollower(commit: 6).Applied(6).State;
        var newer = new Snapshot(At(1, 8), takingSnapshot.Configuration, Size: 1);
        var installed = takingSnapshot.Receive(S2, new InstallSnapshot(T(3), R(2), newer, 0, new byte[1])).State;

        var after = installed.SnapshotTaken(new Snapshot(At(1, 6), takingSnapshot.Configuration, Size: 9));

        Assert.Same(installed.Log, after.State.Log);
        Assert.Empty(after.Effects);
        Assert.Equal(new(S1, At(1, 6), Index(8)), after.GetReason<Reason.SnapshotIgnored>());
    }

    /// <summary>Storage keeps one snapshot taken by the node. Of two at a time, the earlier could replace the later.</summary>
    [Fact]
    public void Installed_snapshot_does_not_allow_a_second_one_to_be_taken()
    {
        var takingSnapshot = CreateFollower(commit: 4).Applied().State;
        var newer = new Snapshot(At(1, 6), takingSnapshot.Configuration, Size: 1);
        var installed = takingSnapshot.Receive(S2, new InstallSnapshot(T(3), R(2), newer, 0, new byte[1])).State.Applied().State;
        var snapshotDue = installed.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 10)).State;

        Assert.Empty(snapshotDue.Applied(9).Effects);
        var completed = snapshotDue.SnapshotTaken(new Snapshot(At(1, 4), takingSnapshot.Configuration, Size: 9)).State;
        Assert.Equal(At(1, 10), GetTakeSnapshot(completed.Applied(10)).LastIncluded);
    }

    [Fact]
    public void Append_directly_after_the_snapshot_is_accepted()
    {
        var follower = Given.Follower(log: RaftLog.FromSnapshot(new Snapshot(At(2, 7), ClusterOf(3), Size: 1)));

        var heartbeat = follower.Receive(S2, Messages.Heartbeat(3, At(2, 7)));
        var append = follower.Receive(S2, Messages.Append(3, At(2, 7), [3, 3]));

        Assert.Equal(new AppendResult.Success(Index(7)), heartbeat.Reply<AppendEntriesReply>().Result);
        Assert.Equal(new AppendResult.Success(Index(9)), append.Reply<AppendEntriesReply>().Result);
        Assert.Equal(At(3, 9), append.State.LastLog);
    }

    [Fact]
    public void Append_that_starts_inside_the_snapshot_adds_only_later_entries()
    {
        var follower = Given.Follower(log: RaftLog.FromSnapshot(new Snapshot(At(2, 3), ClusterOf(3), Size: 1)));

        var after = follower.Receive(S2, Messages.Append(3, At(1, 1), [2, 2, 3]));

        Assert.Equal(new AppendResult.Success(Index(4)), after.Reply<AppendEntriesReply>().Result);
        Assert.Equal((At(2, 3), At(3, 4)), (after.State.Log.Base, after.State.LastLog));
    }

    [Fact]
    public void Restarted_node_restores_the_snapshot_before_it_applies_entries()
    {
        var (snapshot, follower) = CreateCompactedFollower(commit: 6);
        var boot = follower.Restart();

        Assert.Equal(new Effect.RestoreSnapshot(snapshot), Assert.Single(boot.Effects.OfType<Effect.RestoreSnapshot>()));
        Assert.Equal((Index(6), LogIndex.Zero), (boot.State.CommitIndex, boot.State.LastApplied));

        var after = boot.State.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 8));
        Assert.Equal([Index(7), Index(8)], after.Effects.OfType<Effect.Apply>().Single().Entries.Map(entry => entry.Index).ToArray());
    }

    [Fact]
    public void One_applied_input_may_cover_the_restored_snapshot_and_later_entries()
    {
        var (_, follower) = CreateCompactedFollower(commit: 6);
        var restarted = follower.Restart().State;

        var after = restarted.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 8)).State.Applied(8).State;

        Assert.Equal(2 * Logs.Entry(1, 9).Size, after.Backlog);
    }

    [Fact]
    public void Snapshot_behind_an_entry_that_cannot_be_applied_is_given_up()
    {
        var follower = CreateFollower(commit: 4);
        var takingSnapshot = follower with { Compaction = follower.Applied().State.Compaction };

        var stopped = takingSnapshot.Process(new Input.ApplyStopped(new(3), "too old")).State;

        Assert.True(stopped.Compaction.SnapshotInProgress.IsNone);
        Assert.Equal((new LogIndex(3), AlarmKind.ApplyStopped), (stopped.LastApplied, Assert.Single(stopped.Alarms).Kind));
    }

    [Fact]
    public void Snapshot_of_the_last_entry_that_could_be_applied_continues()
    {
        var takingSnapshot = CreateFollower(commit: 4).Applied().State;

        var stopped = takingSnapshot.Process(new Input.ApplyStopped(new(4), "too old")).State;

        Assert.Equal(Index(4), ((LogPosition)stopped.Compaction.SnapshotInProgress).Index);
    }

    [Fact]
    public void Failed_snapshot_keeps_the_log_and_raises_an_alarm_until_one_succeeds()
    {
        var takingSnapshot = CreateFollower(commit: 4).Applied().State;

        var failed = takingSnapshot.Process(new Input.SnapshotFailed("no space")).State;

        Assert.Same(takingSnapshot.Log, failed.Log);
        Assert.EndsWith(": no space", Assert.Single(failed.Alarms).Message, StringComparison.Ordinal);
        Assert.Empty(failed.SnapshotTaken().State.Alarms);
        Assert.True(failed.SnapshotTaken().State.Compaction.Retry.IsNone);
    }

    [Fact]
    public void Failed_snapshot_is_retried_without_new_entries_after_a_doubling_delay()
    {
        var follower = CreateFollower(commit: 4, Given.Settings with { Snapshots = new() { Bytes = 1 } }).Applied().State;
        var heartbeat = Messages.Heartbeat(3, At(1, 10), commit: 4);

        foreach (var seconds in new[] { 1, 2, 4, 8, 16, 32, 60, 60 })
        {
            var early = follower.Process(new Input.SnapshotFailed("no space")).State.Receive(S2, heartbeat, 1000 * seconds - 1);
            var due = early.State.Receive(S2, heartbeat);

            Assert.Empty(early.Effects.OfType<Effect.TakeSnapshot>());
            Assert.Single(due.Effects.OfType<Effect.TakeSnapshot>());
            follower = due.State;
        }
    }

    [Theory]
    [InlineData(DiskSpace.Sufficient, 4_999, 0)]
    [InlineData(DiskSpace.Sufficient, 5_000, 1)]
    [InlineData(DiskSpace.Low, 5_000, 0)]
    public void Node_with_a_full_log_retries_after_five_seconds_if_its_disk_has_room(DiskSpace disk, int milliseconds, int snapshots)
    {
        var follower = CreateFollower(commit: 4, Given.Settings with { Snapshots = new() { Bytes = 1 } }).Applied().State;
        var full = follower with
        {
            Options = follower.Options with { Snapshots = new() { MaxLogBytes = 1 } },
            Space = follower.Space with { Disk = disk },
            Compaction = follower.Compaction with { Retry = (follower.Now, TimeSpan.FromSeconds(30)) },
        };

        var failed = full.Process(new Input.SnapshotFailed("no space")).State;
        var later = failed.Receive(S2, Messages.Heartbeat(3, At(1, 10), commit: 4), milliseconds);

        Assert.Equal(snapshots, later.Effects.OfType<Effect.TakeSnapshot>().Count());
    }

    [Theory]
    [InlineData(9, 1)]
    [InlineData(10, 0)]
    [InlineData(0, 0)]
    public void Snapshot_that_is_too_large_to_be_verified_causes_a_warning(long limit, int warnings)
    {
        var follower = CreateFollower(commit: 4, Given.Settings with { Snapshots = new() { MaxVerifiedBytes = limit } });

        Assert.Equal(warnings, follower.SnapshotTaken().Reasons.OfType<Reason.SettingsWarning>().Count());
    }

    [Fact]
    public void Next_snapshot_that_is_too_large_to_be_verified_causes_no_second_warning()
    {
        var (_, follower) = CreateCompactedFollower(commit: 4, Given.Settings with { Snapshots = new() { MaxVerifiedBytes = 8 } });

        var next = (follower with { CommitIndex = Index(5) }).Applied(5).State.SnapshotTaken();

        Assert.Single(next.Reasons.OfType<Reason.LogCompacted>());
        Assert.Empty(next.Reasons.OfType<Reason.SettingsWarning>());
    }

    [Fact]
    public void Restore_of_a_large_snapshot_is_followed_by_a_pause_nine_times_as_long()
    {
        var restoring = RestartWithLargeSnapshot(Given.Settings) with { Now = Time(500) };

        Assert.Equal(Time(5_000), restoring.Applied().State.Compaction.PauseEnd);
    }

    [Fact]
    public void Entries_after_a_restore_do_not_prolong_its_pause()
    {
        var restored = (RestartWithLargeSnapshot(Given.Settings) with { Now = Time(500) }).Applied().State;
        var later = restored with { Now = Time(900), CommitIndex = Index(5) };

        Assert.Equal(Time(5_000), later.Applied(5).State.Compaction.PauseEnd);
    }

    [Fact]
    public void Restored_snapshot_that_is_too_large_to_be_verified_causes_the_warning_again()
    {
        var settings = Given.Settings with { Snapshots = new() { MaxVerifiedBytes = 9 } };

        Assert.Single(RestartWithLargeSnapshot(settings).Applied(4).Reasons.OfType<Reason.SettingsWarning>());
    }

    [Fact]
    public void Late_report_does_not_lower_the_applied_index()
    {
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 1));

        Assert.Equal(leader, Compaction.RecordApplied(leader, Index(1)));
    }

    /// <summary>A follower with ten entries, some of them committed and none applied.</summary>
    private static NodeState CreateFollower(ulong commit, ProtocolOptions? settings = null) =>
        (Given.Follower(log: Logs.Of(1, 1, 1, 1, 1, 1, 1, 1, 1, 1)) with { Options = settings ?? EveryFourEntries })
            .Receive(S2, Messages.Heartbeat(3, At(1, 10), commit)).State;

    /// <summary>The same follower after it has applied the committed entries and taken a snapshot of them.</summary>
    private static (Snapshot, NodeState) CreateCompactedFollower(ulong commit, ProtocolOptions? settings = null)
    {
        var takingSnapshot = CreateFollower(commit, settings).Applied().State;
        var snapshot = new Snapshot(At(1, commit), takingSnapshot.Configuration, Size: 9);
        return (snapshot, takingSnapshot.SnapshotTaken(snapshot).State);
    }

    private static NodeState RestartWithLargeSnapshot(ProtocolOptions settings)
    {
        var follower = CreateFollower(commit: 4, settings).Applied().State;
        return follower.SnapshotTaken(new Snapshot(At(1, 4), follower.Configuration, Size: 100 << 20)).State.Restart().State;
    }

    private static NodeState CreateFollowerWithLevelRaisedAt3()
    {
        var follower = CreateFollower(commit: 3, Given.Settings);
        var raised = follower.Configuration with { Metadata = follower.Configuration.Metadata with { FeatureLevel = 2 } };
        var entry = new LogEntry(At(1, 3), new Payload.Configure(raised));
        return follower with { Log = follower.Log.TruncateAfter(new(2)).Append(Seq1(entry)) };
    }

    private static Effect.TakeSnapshot GetTakeSnapshot(Transition step) =>
        Assert.IsType<Effect.TakeSnapshot>(Assert.Single(step.Effects));
}
