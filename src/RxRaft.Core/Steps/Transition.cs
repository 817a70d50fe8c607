using System.Runtime.CompilerServices;

namespace RxRaft.Protocol;

/// <summary>The result of one step of a node: its new state, the effects it requests, and the reasons.</summary>
/// <param name="State">The state after the step.</param>
/// <param name="Effects">What the runtime must do, in this order.</param>
/// <param name="Reasons">
/// What happened in the step, and why. They are for logs and people; <see cref="Raft.Step"/> never reads them.
/// </param>
[Experimental("RXRAFT001")]
public readonly record struct Transition(NodeState State, Seq<Effect> Effects, Seq<Reason> Reasons)
{
    /// <summary>Passes the new state to another function, and appends the effects and reasons of that transition.</summary>
    internal Transition Then(Func<NodeState, Transition> next) => Combine(next(State));

    /// <summary>The same as the other overload, without a closure: the function gets an argument.</summary>
    internal Transition Then<T>(Func<NodeState, T, Transition> next, T argument) => Combine(next(State, argument));

    internal Transition Then<T1, T2>(Func<NodeState, T1, T2, Transition> next, T1 first, T2 second) =>
        Combine(next(State, first, second));

    internal Transition Then<T1, T2, T3>(Func<NodeState, T1, T2, T3, Transition> next, T1 first, T2 second, T3 third) =>
        Combine(next(State, first, second, third));

    internal Transition WithReason(Reason reason) => this with { Reasons = Reasons.AddCompact(reason) };

    internal Transition Send(NodeId to, RaftMessage message) =>
        this with { Effects = Effects.AddCompact(new Effect.Send(to, message)) };

    internal Transition Answer(RequestId request, RequestOutcome outcome) =>
        this with { Effects = Effects.AddCompact(new Effect.Answer(request, outcome)) };

    /// <summary>Adds the effects that follow from the change of state, and sorts all effects.</summary>
    /// <param name="before">The state before the step.</param>
    /// <remarks>
    /// The order is: effects that need not wait for the write (§10.2.1); one <see cref="Effect.Persist"/> if term, vote
    /// or log changed (§3.8); effects that depend on the write; newly committed entries for the state machine; reads and
    /// snapshots, which need these entries. The state machine does not wait for the write.
    /// </remarks>
    internal Transition WithDerivedEffects(NodeState before)
    {
        var effects = AddSender(Effects, State.Identity.Info);
        var persist = CreatePersist(before);
        var committed = GetCommittedEntries(before);
        var restore = State.Snapshot.LastIncluded.Index > before.CommitIndex ? new Effect.RestoreSnapshot(State.Snapshot) : null;
        if (persist.IsNone && restore is null && committed.IsEmpty) return this with { Effects = effects };

        var forwarded = State.ForwardedRequests.RemoveCommitted(committed);
        var apply = committed.IsEmpty ? null : new Effect.Apply(committed) { HoldsResults = State.StateCheck.BuildsDiffer };
        return new(
            ReferenceEquals(forwarded, State.ForwardedRequests) ? State : State with { ForwardedRequests = forwarded },
            SortByStage(effects, persist, restore, apply),
            Reasons);
    }

    /// <summary>Sets <see cref="RaftMessage.Sender"/>. The frequent messages have it from their creation, which saves a copy.</summary>
    private static Seq<Effect> AddSender(Seq<Effect> effects, NodeInfo sender)
    {
        Effect[]? changed = null;
        for (var i = 0; i < effects.Count; i++)
        {
            if (effects[i] is Effect.Send send && ReferenceEquals(send.Message.Sender, NodeInfo.None))
                (changed ??= [.. effects])[i] = send with { Message = send.Message with { Sender = sender } };
            else if (effects[i] is Effect.SendSnapshotChunk chunk)
                (changed ??= [.. effects])[i] = chunk with { Sender = sender };
        }

        return changed?.AsSeq() ?? effects;
    }

    /// <summary>Sorts by <see cref="EffectStage"/>. Effects of the same stage keep their order.</summary>
    private static Seq<Effect> SortByStage(Seq<Effect> effects, Option<Effect> persist, Effect? restore, Effect? apply)
    {
        var sorted = new Effect[effects.Count + (persist.IsSome ? 1 : 0) + (restore is null ? 0 : 1) + (apply is null ? 0 : 1)];
        var count = 0;
        AddStage(EffectStage.BeforePersist);
        if (persist.Case is Effect write) sorted[count++] = write;
        AddStage(EffectStage.AfterPersist);
        if (restore is not null) sorted[count++] = restore;
        if (apply is not null) sorted[count++] = apply;
        AddStage(EffectStage.AfterApply);
        return sorted.AsSeq();

        void AddStage(EffectStage stage)
        {
            for (var i = 0; i < effects.Count; i++)
                if (GetStage(effects[i]) == stage) sorted[count++] = effects[i];
        }
    }

    private Option<Effect> CreatePersist(NodeState before)
    {
        var sameLog = ReferenceEquals(State.Log, before.Log);
        var metadata = ReferenceEquals(State.Identity.Stored, before.Identity.Stored) ? null : State.Identity.Stored;
        var sameVote = State.CurrentTerm == before.CurrentTerm && State.VotedFor.IsSameAs(before.VotedFor);
        if (sameLog && sameVote && metadata is null) return None;

        // An erasure writes the remaining entries again, so that the storage can delete all files that have erased ones.
        var lastKeptIndex = sameLog ? State.Log.LastIndex
            : State.Snapshot.ErasureIndex > before.Snapshot.ErasureIndex ? State.Log.Base.Index
            : LogIndex.Max(State.Log.FindLastCommonIndex(before.Log), State.Log.Base.Index);
        var snapshot = ReferenceEquals(State.Snapshot, before.Snapshot) ? Option<Snapshot>.None : State.Snapshot;
        return new Effect.Persist(
            State.CurrentTerm, State.VotedFor, snapshot, State.Log.Base, lastKeptIndex,
            State.Log.EntriesAfter(lastKeptIndex), State.LastLog)
        {
            Metadata = metadata,
        };
    }

    private LogEntries GetCommittedEntries(NodeState before) => State.Log.EntriesBetween(
        LogIndex.Max(before.CommitIndex, State.Snapshot.LastIncluded.Index), State.CommitIndex);

    private enum EffectStage { BeforePersist, AfterPersist, AfterApply }

    // Snapshot data is written before the Persist that installs the snapshot.
    private static EffectStage GetStage(Effect effect) =>
        effect.CanPrecedePersist || effect is Effect.WriteSnapshotChunk ? EffectStage.BeforePersist
        : effect.DependsOnlyOnCommit || effect is Effect.TakeSnapshot or Effect.StopApplying ? EffectStage.AfterApply
        : EffectStage.AfterPersist;

    /// <remarks>A step calls this dozens of times. With a copy at each call, the rules take much longer to compile.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Transition Combine(Transition next) =>
        new(next.State, Effects.ConcatStrict(next.Effects), Reasons.ConcatStrict(next.Reasons));
}
