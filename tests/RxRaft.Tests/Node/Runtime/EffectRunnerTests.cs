using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft.Tests;

/// <summary>The order of effects: which ones wait for a write, which ones pass it, and which writes are merged (§10.2.1).</summary>
public sealed class EffectRunnerTests
{
    private static readonly NodeId S2 = new(2);
    private static readonly Snapshot Snapshot = new(new LogPosition(new Term(1), new LogIndex(1)), ClusterConfiguration.Of(1, 2, 3), 3);
    private static readonly NodeMetadata Metadata = NodeMetadata.CreateBlank(new(1)) with { PromisedTimeout = TimeSpan.FromSeconds(2) };

    private readonly Subject<Transition> steps = new();
    private readonly InputQueue inputQueue = new(Scheduler.Immediate) { IsInline = true };
    private readonly List<string> started = [];
    private readonly Queue<Subject<Input>> running = new();
    private bool appliesSynchronously = true;

    public EffectRunnerTests()
    {
        var limits = Limits.Default with { MaxBacklogBytes = 16 << 20 };
        EffectRunner.RunEffects(steps, StartEffect, inputQueue, limits).Subscribe(_ => { }, failure => started.Add(failure.Message));
        inputQueue.Open();
    }

    [Fact]
    public void Write_starts_at_the_end_of_a_batch_and_blocks_later_effects_until_durable()
    {
        Step(Write(1), Send(1));
        Assert.Empty(started);

        CompleteBatch();
        Assert.Equal(["write 1"], started);

        CompleteEffect();
        Assert.Equal(["write 1", "send 1"], started);
    }

    [Fact]
    public void Message_that_a_leader_may_send_before_its_write_passes_all_other_effects()
    {
        Step(Write(1), Send(1));
        CompleteBatch();
        Step(new Effect.Send(S2, NodeHarness.CreateHeartbeat(term: 9, round: 1)));

        Assert.Equal(["write 1", "send 9"], started);
    }

    [Fact]
    public void Receipt_passes_writes_that_change_neither_term_nor_promise()
    {
        StoreMetadata();
        Step(Write(2), Send(1), Write(3) with { Metadata = Metadata with { AbandonedDisk = new DiskId(7) } });
        CompleteBatch();
        Step(Receipt(1));

        Assert.Equal(["write 2-3", "send 1"], started);
    }

    [Fact]
    public void Receipt_waits_for_the_write_of_its_term()
    {
        StoreMetadata();
        Step(Write(2));
        CompleteBatch();
        Step(Write(3) with { CurrentTerm = new Term(2) });
        CompleteEffect();
        Step(Receipt(2));
        Assert.Equal(["write 2", "write 3"], started);

        CompleteEffect();
        Assert.Equal(["write 2", "write 3", "send 2"], started);
    }

    [Fact]
    public void Receipt_waits_for_a_write_that_changes_the_promise_although_a_later_one_changes_it_back()
    {
        StoreMetadata();
        Step(Write(2) with { Metadata = Metadata with { PromisedTimeout = TimeSpan.FromSeconds(1) } });
        CompleteBatch();
        Step(Write(3) with { Metadata = Metadata }, Receipt(1));
        CompleteEffect();

        Assert.Equal(["write 2", "write 3"], started);
    }

    [Fact]
    public void Committed_entries_and_reads_reach_the_state_machine_before_earlier_writes()
    {
        Step(Write(1), Send(1));
        CompleteBatch();
        Step(Write(2), Send(2), Apply(1), new Effect.ServeReads(Seq1(default(RequestId))));

        Assert.Equal(["write 1", "apply 1", "read"], started);
    }

    [Fact]
    public void Slow_state_machine_applies_in_order_and_blocks_later_effects()
    {
        appliesSynchronously = false;
        Step(Write(1));
        CompleteBatch();
        Step(Apply(1), Apply(2));
        Step(Write(2));
        Assert.Equal(["write 1", "apply 1"], started);

        CompleteEffect();
        Assert.Equal(["write 1", "apply 1"], started);          // "apply 1" is still running
        CompleteEffect();
        Assert.Equal(["write 1", "apply 1", "apply 2"], started);
        CompleteEffect();
        Assert.Equal(["write 1", "apply 1", "apply 2", "write 2"], started);
    }

    /// <remarks>The earlier write may contain the previous snapshot.</remarks>
    [Fact]
    public void Snapshot_is_taken_after_earlier_writes_and_before_later_entries_are_applied()
    {
        Step(Write(1), Apply(1), new Effect.TakeSnapshot(Snapshot.LastIncluded, Snapshot.Configuration));
        CompleteBatch();
        Step(Apply(2));
        Assert.Equal(["apply 1", "write 1"], started);

        CompleteEffect();
        Assert.Equal(["apply 1", "write 1", "snapshot", "apply 2"], started);
    }

    [Fact]
    public void Committed_entries_are_not_applied_before_an_earlier_snapshot_is_restored()
    {
        Step(Write(1), new Effect.RestoreSnapshot(Snapshot), Apply(2));
        CompleteBatch();
        Step(Write(3), Apply(3));
        Assert.Equal(["write 1"], started);

        CompleteEffect();
        Assert.Equal(["write 1", "restore"], started);
        Step(Apply(4));
        Assert.Equal(["write 1", "restore"], started);          // the snapshot is still being read

        CompleteEffect();
        Assert.Equal(["write 1", "restore", "apply 2", "write 3"], started);
        Step(Apply(5));
        Assert.Equal(["write 1", "restore", "apply 2", "write 3"], started);        // "apply 3" and "apply 4" come first

        CompleteEffect();
        Step(Write(6), Apply(6));
        Assert.Equal(["write 1", "restore", "apply 2", "write 3", "apply 3", "apply 4", "apply 5", "apply 6"], started);
    }

    [Fact]
    public void Writes_that_wait_for_a_running_write_are_merged_into_one()
    {
        Step(Write(1), Send(1));
        CompleteBatch();
        Step(Write(2), Send(2));
        Step(Write(3), Send(3));
        CompleteBatch();

        CompleteEffect();
        Assert.Equal(["write 1", "send 1", "write 2-3"], started);

        CompleteEffect();
        Assert.Equal(["write 1", "send 1", "write 2-3", "send 2", "send 3"], started);
    }

    [Fact]
    public void Merged_write_takes_no_more_once_it_has_a_mebibyte()
    {
        var large = new Payload.Command(default, FirstUnanswered: 0, new byte[600_000]);
        Step(Write(1, large), Write(2, large), Write(3, large));
        CompleteBatch();
        CompleteEffect();

        Assert.Equal(["write 1-2", "write 3"], started);
    }

    [Fact]
    public void Write_that_installs_a_snapshot_is_not_merged_into_an_earlier_write()
    {
        Step(Write(1), new Effect.WriteSnapshotChunk(Snapshot, 0, new byte[3]), Write(2) with { Snapshot = Snapshot }, Write(3));
        CompleteBatch();
        CompleteEffect();
        CompleteEffect();
        CompleteEffect();

        Assert.Equal(["write 1", "chunk", "write 2-3"], started);
    }

    [Fact]
    public void No_effect_starts_after_the_node_has_halted()
    {
        Step(Write(1), Send(1));
        CompleteBatch();
        steps.OnError(new InvalidOperationException("halted"));
        CompleteEffect();
        Step(Send(2));

        Assert.Equal(["write 1"], started);
    }

    [Fact]
    public void Failed_write_is_reported_and_later_effects_never_start()
    {
        Step(Write(1), Send(1));
        CompleteBatch();

        running.Dequeue().OnError(new InvalidOperationException("the disk is full"));
        CompleteBatch();

        Assert.Equal(["write 1", "the disk is full"], started);
    }

    [Fact]
    public void Write_that_is_durable_while_it_starts_is_unsubscribed()
    {
        var unsubscribed = false;
        var write = Observable.Create<Unit>(observer =>
        {
            observer.OnNext(Unit.Default);          // durable, but the observable never completes
            return () => unsubscribed = true;
        });
        using var runner = EffectRunner
            .RunEffects(steps, effect => EffectInterpreter.ConfirmWrite((Effect.Persist)effect, write), inputQueue, Limits.Default)
            .Subscribe();

        Step(Write(1));
        CompleteBatch();

        Assert.True(unsubscribed);
    }

    private void Step(params Effect[] effects) => steps.OnNext(new Transition(null!, toSeq(effects), []));

    private void StoreMetadata()
    {
        Step(Write(1) with { Metadata = Metadata });
        CompleteBatch();
        CompleteEffect();
        started.Clear();
    }

    /// <summary>Completes the effect that has been running for the longest time.</summary>
    private void CompleteEffect()
    {
        if (!running.TryDequeue(out var effect)) return;
        effect.OnCompleted();
        CompleteBatch();
    }

    private IObservable<Input> StartEffect(Effect effect)
    {
        started.Add(effect switch
        {
            Effect.Persist write => write.Entries.Count == 1
                ? $"write {write.LastLog.Index.Value}"
                : $"write {write.Entries[0].Index.Value}-{write.LastLog.Index.Value}",
            Effect.WriteSnapshotChunk => "chunk",
            Effect.RestoreSnapshot => "restore",
            Effect.ServeReads => "read",
            Effect.TakeSnapshot => "snapshot",
            Effect.Apply(var entries) => $"apply {entries[0].Index.Value}",
            Effect.Send(_, var message) => $"send {message.Term.Value}",
            _ => throw new InvalidOperationException($"{effect}"),
        });
        if (effect is Effect.Send or Effect.TakeSnapshot || (effect.DependsOnlyOnCommit && appliesSynchronously))
            return EffectInterpreter.Completed;

        running.Enqueue(new Subject<Input>());
        return running.Last();
    }

    private void CompleteBatch() => inputQueue.RunExclusively(() => { });

    private static Effect.Send Send(ulong term) => new(S2, new RaftMessage.RequestVoteReply(new Term(term), VoteGranted: true));

    private static Effect.Send Receipt(ulong term) =>
        new(S2, new RaftMessage.AppendEntriesReply(new Term(term), Round.Zero, new AppendResult.Received()));

    private static Effect.Apply Apply(ulong index) => new(Write(index).Entries);

    private static Effect.Persist Write(ulong index, Payload? payload = null)
    {
        var entry = new LogEntry(new LogPosition(new Term(1), new LogIndex(index)), payload ?? Payload.Noop.Instance);
        return new(new Term(1), None, None, LogPosition.Zero, new LogIndex(index - 1), Seq1(entry), entry.Position);
    }
}
