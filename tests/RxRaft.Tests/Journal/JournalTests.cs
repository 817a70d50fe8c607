using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;

namespace RxRaft.Tests;

/// <summary>Recording a node: the replay is exact, and no problem with the files stops the node.</summary>
public sealed class JournalTests
{
    private static readonly JournalOptions SmallFiles = new() { MaxBytes = 128 << 10 };
    private static readonly SnapshotPolicy FrequentSnapshots = new() { Entries = 50, TrailingEntries = 10 };

    private readonly SimulatedFileSystem files = new();
    private readonly List<string> problems = [];

    [Fact]
    public void Replay_has_every_step_and_ends_in_the_same_state()
    {
        var node = files.RecordRun(JournalOptions.Default, run => run.Propose(500));

        var events = files.ReplayJournal();

        Assert.DoesNotContain(events, one => one is ReplayEvent.Diverged);
        Assert.Equal(node.StepCount, (ulong)events.Count(one => one is ReplayEvent.Stepped));
        Assert.Equal(node.State, Assert.IsType<ReplayEvent.Stopped>(events[^1]).State);
        Assert.True(Assert.IsType<ReplayEvent.StateLoaded>(events[0]).IsNodeStart);
    }

    [Fact]
    public void Last_reported_state_is_the_last_recorded_one_also_if_a_step_follows_the_stop()
    {
        var first = FoundedCluster.Boot(new(1), ClusterConfiguration.Of(1), ProtocolOptions.Paper).State;
        var reported = first;
        using (var journal = Journal.Open(files, JournalOptions.Default))
        {
            var step = journal.StartRecording(first, Raft.Step, () => 0, state => reported = state);
            var second = step(first, new Input.Tick { At = first.NextDeadline }).State;
            journal.StopRecording();
            step(second, new Input.Tick { At = second.NextDeadline });
        }

        Assert.Equal(reported, Assert.IsType<ReplayEvent.Stopped>(files.ReplayJournal()[^1]).State);
    }

    [Fact]
    public void Journal_deletes_its_oldest_files_to_stay_within_MaxBytes()
    {
        var maxTotal = 0L;
        files.BeforeChange = _ => maxTotal = Math.Max(maxTotal, GetTotalLength());
        var node = files.RecordRun(SmallFiles, run => run.Propose(3_000), FrequentSnapshots);

        Assert.InRange(maxTotal, SmallFiles.MaxBytes / 2, SmallFiles.MaxBytes);
        Assert.InRange(GetTotalLength(), SmallFiles.MaxBytes / 2, SmallFiles.MaxBytes);
        var names = files.GetJournalNames();
        Assert.InRange(names.Length, 3, 9);
        Assert.True(names[0].CompareTo("journal-0000000000000001", StringComparison.Ordinal) > 0, "the oldest file still exists");
        Assert.All(names, name => Assert.DoesNotContain(files.ReplayJournal(name), one => one is ReplayEvent.Diverged));

        var events = files.ReplayJournal();
        Assert.False(Assert.IsType<ReplayEvent.StateLoaded>(events[0]).IsNodeStart);
        Assert.Single(events.OfType<ReplayEvent.StateLoaded>());                     // each later file continues the previous one
        Assert.Equal(node.State, Assert.IsType<ReplayEvent.Stopped>(events[^1]).State);
        Assert.Equal(node.StepCount, events[^1].Number);
    }

    [Fact]
    public void File_that_is_open_for_writing_can_be_replayed()
    {
        var node = files.RecordRun(JournalOptions.Default, run => run.Propose(1));
        var name = files.GetJournalNames().Single();
        using var directory = new TemporaryDirectory();
        using var file = RealFileSystem.OpenOrCreate(directory.Path).Create(name);
        file.Write(files[name], offset: 0);

        Assert.Equal(node.State, Assert.IsType<ReplayEvent.Stopped>(JournalReplay.Run(directory.Path).Last()).State);
    }

    [Fact]
    public void Old_file_in_use_is_reported_and_does_not_stop_the_recording()
    {
        files.Sharing.Hold(JournalRecordFormat.GetFileName(1));
        using var journal = Journal.Open(files, SmallFiles);
        using var subscription = journal.Problems.Subscribe(problems.Add);
        var node = new SingleNode(FrequentSnapshots).RecordTo(journal).Propose(3_000);
        journal.StopRecording();
        journal.Dispose();

        Assert.Contains("cannot be deleted yet", Assert.Single(problems), StringComparison.Ordinal);
        var events = files.ReplayJournal();
        Assert.DoesNotContain(events, one => one is ReplayEvent.Diverged);
        Assert.Equal(node.State, Assert.IsType<ReplayEvent.Stopped>(events[^1]).State);
    }

    [Fact]
    public void Full_disk_stops_the_recording_but_not_the_node()
    {
        var remainingWrites = 3;
        files.BeforeChange = call =>
        {
            if (call.StartsWith("write", StringComparison.Ordinal) && remainingWrites-- <= 0) throw new IOException("no space left");
        };
        using var journal = Journal.Open(files, SmallFiles);
        using var subscription = journal.Problems.Subscribe(problems.Add);
        var node = new SingleNode().RecordTo(journal).Propose(2_000);
        journal.StopRecording();
        journal.Dispose();

        Assert.Equal(new SingleNode().Propose(2_000).State, node.State);
        Assert.Equal(["/disk: recording has stopped: no space left"], problems);
        var events = files.ReplayJournal();
        Assert.DoesNotContain(events, one => one is ReplayEvent.Diverged or ReplayEvent.Stopped);
        Assert.Contains(events, one => one is ReplayEvent.Stepped);
    }

    [Fact]
    public void Next_run_is_recorded_after_a_failure_even_if_a_subscriber_throws()
    {
        var isFull = true;
        files.BeforeChange = call =>
        {
            if (isFull && call.StartsWith("write", StringComparison.Ordinal)) throw new IOException("no space left");
        };
        using var journal = Journal.Open(files, SmallFiles);
        using var subscription = journal.Problems.Subscribe(_ =>
        {
            isFull = false;
            throw new InvalidOperationException("from the subscriber");
        });
        new SingleNode().RecordTo(journal).Propose(50);
        journal.StopRecording();
        var secondRun = new SingleNode().RecordTo(journal).Propose(50);
        journal.StopRecording();
        journal.Dispose();

        var events = files.ReplayJournal(files.GetJournalNames()[^1]);
        Assert.True(Assert.IsType<ReplayEvent.StateLoaded>(events[0]).IsNodeStart);
        Assert.Equal(secondRun.State, Assert.IsType<ReplayEvent.Stopped>(events[^1]).State);
    }

    [Fact]
    public void Recording_resumes_after_steps_that_were_dropped_from_a_full_queue()
    {
        var (node, droppedSteps) = RecordWithBlockedFiles((node, journal, unblock) =>
        {
            Assert.InRange(journal.DroppedStepCount, 1, (long)node.StepCount);
            unblock();
            while (journal.HasQueuedInputs) Thread.Yield();
            node.Propose(10);
            journal.StopRecording();
        });

        var events = files.ReplayJournal();
        Assert.Equal(droppedSteps, GetDroppedSteps(events));
        Assert.Equal([$"{droppedSteps} steps were not recorded: too many inputs were waiting"], problems);
        Assert.Equal(node.State, Assert.IsType<ReplayEvent.Stopped>(events[^1]).State);
        Assert.Equal(node.StepCount, events[^1].Number);
    }

    [Theory]
    [InlineData(64, false)]
    [InlineData(20_000, true)]
    public void Queue_counts_the_bytes_of_commands(int bytes, bool isFull) =>
        Assert.Equal(isFull, RecordWithBlockedFiles((_, _, _) => { }, commands: 10, bytes).DroppedSteps > 0);

    [Fact]
    public void Step_that_halts_the_node_is_recorded_although_the_queue_is_full()
    {
        var (_, droppedSteps) = RecordWithBlockedFiles((node, _, _) =>
            Assert.Throws<InvariantViolationException>(() => node.Process(new Input.Tick { At = MonotonicTime.Zero })));

        var events = files.ReplayJournal();
        Assert.Equal(droppedSteps, GetDroppedSteps(events));
        var halted = Assert.Single(events.OfType<ReplayEvent.Halted>());
        Assert.Contains("time never goes backwards", halted.Cause.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Last_state_of_a_run_is_recorded_although_the_steps_before_it_were_dropped()
    {
        var (node, droppedSteps) = RecordWithBlockedFiles((_, journal, _) => journal.StopRecording());

        var events = files.ReplayJournal();
        Assert.Equal(droppedSteps, GetDroppedSteps(events));
        Assert.Equal(node.State, Assert.IsType<ReplayEvent.Stopped>(events[^1]).State);
    }

    [Fact]
    public void Node_state_larger_than_half_of_MaxBytes_is_reported_instead_of_recorded()
    {
        var node = new SingleNode().Propose(100, bytes: 1_000);
        using var journal = Journal.Open(files, SmallFiles);
        using var subscription = journal.Problems.Subscribe(problems.Add);
        node.RecordTo(journal).Propose(10);
        journal.Dispose();

        Assert.StartsWith("/disk: recording has stopped: the node's state takes 1", Assert.Single(problems), StringComparison.Ordinal);
        Assert.Empty(files.GetJournalNames());
    }

    [Fact]
    public void Directory_can_have_only_one_open_journal()
    {
        using var directory = new TemporaryDirectory();
        using var journal = Journal.Open(directory.Path);

        Assert.Contains(directory.Path, Assert.Throws<IOException>(() => Journal.Open(directory.Path)).Message, StringComparison.Ordinal);
        Assert.Throws<IOException>(() => Journal.Open(directory.GetFilePath("lock")));         // a file
    }

    [Fact]
    public void Invalid_option_is_reported_with_its_value()
    {
        using var directory = new TemporaryDirectory();

        var failure = Assert.Throws<ArgumentException>(() => Journal.Open(directory.Path, new() { MaxBytes = 7 }));

        Assert.Contains("MaxBytes is 7", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Replay_reports_the_steps_in_a_missing_file_and_ignores_other_files()
    {
        using var directory = new TemporaryDirectory();
        using (var journal = Journal.Open(directory.Path, SmallFiles))
        {
            new SingleNode(FrequentSnapshots).RecordTo(journal).Propose(3_000);
            journal.StopRecording();
        }

        var complete = JournalReplay.Run(directory.Path).ToList();
        var second   = Directory.GetFiles(directory.Path, "journal-*").Order(StringComparer.Ordinal).ElementAt(1);
        File.Move(second, second + ".bak");

        var events = JournalReplay.Run(directory.Path).ToList();
        Assert.DoesNotContain(events, one => one is ReplayEvent.Diverged);
        var gap = Assert.Single(events.OfType<ReplayEvent.StateLoaded>().Skip(1));
        Assert.Equal(
            (ulong)(complete.Count(one => one is ReplayEvent.Stepped) - events.Count(one => one is ReplayEvent.Stepped)), gap.MissingSteps);
        Assert.Contains(
            $"{gap.MissingSteps} steps are in a missing file", ReplayTranscript.GetLines(gap)[0], StringComparison.Ordinal);
    }

    private long GetTotalLength() => files.GetJournalNames().Sum(name => (long)files[name].Length);

    private static long GetDroppedSteps(List<ReplayEvent> events) =>
        (long)Assert.Single(events.OfType<ReplayEvent.StateLoaded>(), one => !one.IsNodeStart).DroppedSteps;

    /// <summary>Records a run whose files cannot be created until its end, so that the queue is full.</summary>
    /// <param name="finish">Called with the node, the journal and an action that unblocks the files.</param>
    private (SingleNode Node, long DroppedSteps) RecordWithBlockedFiles(
        Action<SingleNode, Journal, Action> finish, int commands = 1_000, int bytes = 64)
    {
        using var unblocked = new ManualResetEventSlim();
        files.BeforeChange = call =>
        {
            if (call.StartsWith("create", StringComparison.Ordinal)) unblocked.Wait();
        };
        using var journal = Journal.Open(files, JournalOptions.Default with { MaxQueuedInputs = 100 });
        using var subscription = journal.Problems.Subscribe(problems.Add);
        var node = new SingleNode().RecordTo(journal).Propose(commands, bytes);
        finish(node, journal, unblocked.Set);
        unblocked.Set();
        journal.Dispose();                                  // while its problems are still observed
        return (node, journal.DroppedStepCount);
    }
}
