using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Decides when the items of an outbox are attempted, and when they are late.</summary>
/// <remarks>
/// An item waits for its group, then for its due time, and then for a slot. It keeps the slot until its removal is applied. So a
/// failover repeats few items, and never one whose successor in its group has begun. Attempts outlast a lease, because a handler may
/// ignore its cancellation. Only the first step of a lease looks at the whole backlog.
/// </remarks>
internal sealed record OutboxSchedule<T>(OutboxOptions Options) : IReducer<OutboxSchedule<T>, OutboxInput<T>, OutboxEffect<T>>
{
    /// <summary>After this time, an item without a receiver lets the next one start, which may be for another receiver.</summary>
    /// <remarks>A later failure is slow. That includes the timeouts of the handler itself, which are often shorter than ours.</remarks>
    private static readonly TimeSpan SlowAttemptTime = TimeSpan.FromSeconds(1);

    /// <summary>A failed retry keeps its slot this long. In a large backlog some retry is always due, and they would spin.</summary>
    private static readonly TimeSpan Cooldown = TimeSpan.FromMilliseconds(100);

    /// <summary>The time in which a handler must return after its timeout.</summary>
    private static readonly TimeSpan CancellationGrace = TimeSpan.FromSeconds(10);

    /// <summary>Each new text of an alarm is logged, and the oldest item changes quickly while a backlog is worked off.</summary>
    private static readonly TimeSpan AlarmTextDuration = TimeSpan.FromSeconds(10);

    public bool IsIdle => Running.IsEmpty;

    public MonotonicTime Deadline { get; private init; } = MonotonicTime.Never;

    private bool HasLease { get; init; }

    private bool IsHandingOver { get; init; }

    private bool IsClosed { get; init; }

    /// <summary>None without a lease. While there is a <see cref="Problem"/>, it is the last one that was found.</summary>
    private Option<Outbox<T>> Outbox { get; init; }

    /// <summary>Why the outbox cannot be found in the state.</summary>
    private Option<string> Problem { get; init; }

    /// <summary>Names the oldest item and what it waits for, if it is late.</summary>
    private Option<string> Lateness { get; init; }

    private Option<string> Alarm => Problem | Lateness;

    private bool MayStart => HasLease && Problem.IsNone && !IsClosed && !IsHandingOver;

    private bool IsWorking => MayStart || (HasLease && !IsIdle);

    private MonotonicTime Now { get; init; }

    private MonotonicTime AlarmDeadline { get; init; } = MonotonicTime.Never;

    private long NextNumber { get; init; }

    /// <summary>By key. Values are compared by reference, so that replacing one does not call <c>Equals</c> of the user's type.</summary>
    private ImmutableDictionary<string, Entry> Entries { get; init; } =
        ImmutableDictionary.Create<string, Entry>(StringComparer.Ordinal, ReferenceEqualityComparer.Instance);

    private ImmutableDictionary<string, ImmutableSortedSet<OutboxTicket>> Groups { get; init; } =
        ImmutableDictionary<string, ImmutableSortedSet<OutboxTicket>>.Empty;

    private ImmutableSortedSet<OutboxTicket> Backoffs { get; init; } = [];

    private OutboxSlots Slots { get; init; } = new(Options.Concurrency, Options.ReceiverConcurrency);

    private ImmutableDictionary<string, Slot> Running { get; init; } = ImmutableDictionary<string, Slot>.Empty;

    private ImmutableHashSet<string> RunningGroups { get; init; } = [];

    private ImmutableSortedSet<OutboxTicket> SlotTimers { get; init; } = [];

    public Decision<OutboxSchedule<T>, OutboxEffect<T>> Step(OutboxInput<T> input, MonotonicTime now)
    {
        var next = (this with { Now = now }).UpdatePermission(input.Event).Observe(input.View);
        if (input.Event is OutboxEvent.AttemptEnded end) next = next.OnAttemptEnded(end);
        while (GetFirstTime(next.SlotTimers) <= now) next = next.OnSlotTimer(next.Running[next.SlotTimers.Min.Key]);
        while (GetFirstTime(next.Backoffs) <= now) next = next.OnBackoffEnded(next.Backoffs.Min);

        Decision<OutboxSchedule<T>, OutboxEffect<T>> decision = next;
        if (next.IsWorking != IsWorking) decision = decision.With(new OutboxEffect<T>.SetWorking(next.IsWorking));
        while (next.MayStart && decision.State.Slots.FindNext().Case is string key) decision = decision.Then(state => state.Start(key));

        next = decision.State.UpdateAlarm(input.View.WallClock).UpdateDeadline();
        decision = decision with { State = next };
        return next.Alarm.IsSameAs(Alarm) ? decision : decision.With(new OutboxEffect<T>.SetAlarm(next.Alarm));
    }

    private static MonotonicTime GetFirstTime(ImmutableSortedSet<OutboxTicket> tickets) =>
        tickets.IsEmpty ? MonotonicTime.Never : tickets.Min.Time;

    private OutboxSchedule<T> UpdatePermission(OutboxEvent cause) => cause switch
    {
        OutboxEvent.LeaseBegan => this with { HasLease = true },
        OutboxEvent.LeaseEnded => this with { HasLease = false },
        OutboxEvent.HandOverChanged(var isHandingOver) => this with { IsHandingOver = isHandingOver },
        OutboxEvent.Closed => this with { IsClosed = true },
        OutboxEvent.Tick or OutboxEvent.AttemptEnded => this,
    };

    private OutboxSchedule<T> Observe(OutboxView<T> view) =>
        !HasLease ? (this with { Problem = None }).Follow(outbox: None)
        : view.Problem.Case is string problem ? this with { Problem = $"An outbox cannot be found in the state: {problem}" }
        : (this with { Problem = None }).Follow(view.Outbox);

    /// <remarks>Under load almost every step postpones the deadline. An early tick costs less than setting a timer each time.</remarks>
    private OutboxSchedule<T> UpdateDeadline()
    {
        var needed = MonotonicTime.Min(AlarmDeadline, MonotonicTime.Min(GetFirstTime(Backoffs), GetFirstTime(SlotTimers)));
        return Deadline > Now && Deadline <= needed ? this : this with { Deadline = needed };
    }

    private OutboxSchedule<T> Follow(Option<Outbox<T>> outbox)
    {
        if (ReferenceEquals(outbox.Case, Outbox.Case)) return this;

        var next = this with { Outbox = outbox };
        if (outbox.Case is not Outbox<T> latest) return next.Reset([]);
        if (Outbox.Case is not Outbox<T> previous) return next.Reset(latest.Items);

        next = latest.FindRemovedSince(previous).Aggregate(next, (schedule, item) => schedule.Forget(item.Key));
        next = latest.FindAddedSince(previous).Aggregate(next, (schedule, item) => schedule.Track(item));

        // That difference is wrong if Apply has replaced the outbox with an older one.
        var isComplete = next.Entries.Count == latest.Items.Count
            && (latest.Items.IsEmpty || next.Entries.ContainsKey(latest.Items[0].Key));
        return isComplete ? next : next.Reset(latest.Items);
    }

    private OutboxSchedule<T> Reset(ImmutableList<OutboxItem<T>> items) => items.Aggregate(
        this with { Entries = Entries.Clear(), Groups = Groups.Clear(), Backoffs = [], Slots = Slots.ClearQueues() },
        (schedule, item) => schedule.Track(item));

    private OutboxSchedule<T> Track(OutboxItem<T> item)
    {
        if (Entries.ContainsKey(item.Key)) return this;

        var ticket = new OutboxTicket(Now, NextNumber, item.Key);
        var groups = item.Group is { } group ? Groups.SetItem(group, Groups.GetValueOrDefault(group, []).Add(ticket)) : Groups;
        var entries = Entries.Add(item.Key, new(item, Arrival: ticket, Due: ticket));
        return (this with { Entries = entries, Groups = groups, NextNumber = NextNumber + 1 }).EnqueueFirstOfGroup(item);
    }

    private OutboxSchedule<T> Forget(string key)
    {
        if (!Entries.TryGetValue(key, out var entry)) return this;

        var next = this with
        {
            Entries = Entries.Remove(key),
            Backoffs = Backoffs.Remove(entry.Due),
            Slots = Slots.Remove(entry.Lane, entry.Due),
        };
        if (entry.Item.Group is not { } group) return next;

        var rest = Groups[group].Remove(entry.Arrival);
        return (next with { Groups = rest.IsEmpty ? Groups.Remove(group) : Groups.SetItem(group, rest) }).EnqueueFirstOfGroup(entry.Item);
    }

    /// <summary>Does nothing if that item is queued already, or the group has an attempt. An item without a group is its own.</summary>
    private OutboxSchedule<T> EnqueueFirstOfGroup(OutboxItem<T> item)
    {
        var key = item.Group is not { } group ? item.Key
            : !RunningGroups.Contains(group) && Groups.TryGetValue(group, out var members) ? members.Min.Key
            : null;
        if (key is null || Running.ContainsKey(key) || !Entries.TryGetValue(key, out var entry)) return this;

        return entry.Due.Time > Now
            ? this with { Backoffs = Backoffs.Add(entry.Due) }
            : this with { Slots = Slots.Enqueue(entry.Lane, entry.Due, entry.HasFailedSlowly) };
    }

    private OutboxSchedule<T> OnBackoffEnded(OutboxTicket due) =>
        this with { Backoffs = Backoffs.Remove(due), Slots = Slots.Enqueue(Entries[due.Key].Lane, due, Entries[due.Key].HasFailedSlowly) };

    private Decision<OutboxSchedule<T>, OutboxEffect<T>> Start(string key)
    {
        var entry = Entries[key];
        var item = entry.Item;
        if (Outbox.Case is Outbox<T> outbox && !outbox.Contains(item.Key)) return Reset(outbox.Items);       // replaced, as in Follow

        var started = this with
        {
            Slots = Slots.Take(entry.Lane),
            RunningGroups = item.Group is { } group ? RunningGroups.Add(group) : RunningGroups,
        };
        return new(
            started.SetSlot(new(entry, Now, entry.Due), item.Receiver is null ? Now + SlowAttemptTime : MonotonicTime.Never),
            new OutboxEffect<T>.Start(new(item, entry.Failures + 1, entry.IsHandled)));
    }

    private OutboxSchedule<T> OnAttemptEnded(OutboxEvent.AttemptEnded end)
    {
        var slot = Running[end.Key];
        var hasFailedSlowly = !end.IsHandled && end.Failure.IsSome && Now - slot.Since >= SlowAttemptTime;
        var next = this with { Slots = Slots.OnAttemptEnded(slot.Entry.Lane, hasFailedSlowly) };
        if (!Entries.TryGetValue(end.Key, out var entry)) return next.Release(slot);

        var due = entry.Due with { Time = Now + Options.GetRetryDelay(entry.Failures + 1) };
        var failed = entry with { Due = due, Failures = entry.Failures + 1, IsHandled = end.IsHandled, Failure = end.Failure };
        next = next with { Entries = Entries.SetItem(end.Key, failed with { HasFailedSlowly = hasFailedSlowly }) };
        return entry.Failures == 0
            ? next.Release(slot)
            : next.SetSlot(slot with { HasEnded = true }, MonotonicTime.Min(due.Time, Now + Cooldown));
    }

    private OutboxSchedule<T> OnSlotTimer(Slot slot) => slot.HasEnded
        ? Release(slot)
        : (this with { Slots = Slots.Exempt(slot.Entry.Lane) }).SetSlot(slot with { IsExempt = true }, MonotonicTime.Never);

    private OutboxSchedule<T> SetSlot(Slot slot, MonotonicTime deadline)
    {
        var timer = slot.Timer with { Time = deadline };
        return this with
        {
            Running = Running.SetItem(timer.Key, slot with { Timer = timer }),
            SlotTimers = SlotTimers.Remove(slot.Timer).Add(timer),
        };
    }

    private OutboxSchedule<T> Release(Slot slot)
    {
        var item = slot.Entry.Item;
        var released = this with
        {
            Running = Running.Remove(item.Key),
            RunningGroups = item.Group is { } group ? RunningGroups.Remove(group) : RunningGroups,
            SlotTimers = SlotTimers.Remove(slot.Timer),
            Slots = Slots.Release(slot.Entry.Lane, slot.IsExempt),
        };
        return released.EnqueueFirstOfGroup(item);
    }

    private OutboxSchedule<T> UpdateAlarm(DateTimeOffset wallClock)
    {
        if (Outbox.Case is not Outbox<T> { Items: [var oldest, ..] })
            return this with { Lateness = None, AlarmDeadline = MonotonicTime.Never };

        // The wall clock also counts the time under earlier leaders. The node's monotonic clock counts even if the wall clock is wrong.
        var entry = Entries[oldest.Key];
        var age = new TimeSpan(Math.Max((wallClock - oldest.AddedAt).Ticks, (Now - entry.Arrival.Time).Ticks));
        if (age < Options.AlarmAge) return this with { Lateness = None, AlarmDeadline = Now + (Options.AlarmAge - age) };
        if (Lateness.IsSome && Now < AlarmDeadline) return this;

        var text = $"The outbox item {oldest.Key} has waited for more than {Options.AlarmAge}: {DescribeWait(entry)}";
        return this with { Lateness = text, AlarmDeadline = Now + AlarmTextDuration };
    }

    private string DescribeWait(Entry entry) => (Running.GetValueOrDefault(entry.Item.Key), entry.Failure.Case) switch
    {
        ({ } slot, _) when Now - slot.Since >= Options.HandlerTimeout + CancellationGrace =>
            "its handler hangs, and ignores the cancellation. Restart the node",
        (_, string failure) when entry.IsHandled => $"its work is done, but its removal fails with {failure}",
        (_, string failure) => $"its handler throws {failure}",
        (not null, _) => "its handler is running. The receiver is slow, or has a backlog",
        _ => "it waits for the handlers of other items to return",
    };

    /// <summary>An item, and what this node knows about its attempts in this lease.</summary>
    private sealed record Entry(
        OutboxItem<T> Item, OutboxTicket Arrival, OutboxTicket Due, int Failures = 0, bool IsHandled = false,
        Option<string> Failure = default, bool HasFailedSlowly = false)
    {
        public OutboxLane Lane => OutboxLane.For(Item.Receiver, Failures, HasFailedSlowly);
    }

    /// <summary>The slot of an attempt, with the entry as it was at the start.</summary>
    private sealed record Slot(Entry Entry, MonotonicTime Since, OutboxTicket Timer, bool IsExempt = false, bool HasEnded = false);
}
