using System.Buffers.Text;
using System.Globalization;

namespace RxRaft.Samples.KeyValue;

/// <summary>Applies the commands of the log to the store.</summary>
internal sealed class StoreStateMachine : RaftStateMachine<Store>
{
    /// <summary>Maximum length of one value.</summary>
    public const int MaxValueBytes = 1 << 20;

    /// <summary>Limits the time for one batch when many keys expire at the same moment.</summary>
    private const int MaxRemovalsPerBatch = 1000;

    /// <summary>Milliseconds that are added to each lifetime, because a part of the current one has already passed.</summary>
    public const long RoundingMargin = 1;

    /// <summary>Milliseconds after which the store's clock is advanced, if no client writes and a key has a deadline.</summary>
    private const long MaxClockAge = 1000;

    private static readonly Bytes Zero = Bytes.FromText("0");

    public static readonly ChangeResult Ok = new ChangeResult.Ok();
    public static readonly ChangeResult NoValue = new ChangeResult.NoValue();

    public override Store InitialState => Store.Empty;

    public override bool FreesMemory(ICommand<Store> command) =>
        command is ChangeBatch(_, var changes)
        && changes.ForAll(change => change is Change.Delete or Change.GetAndDelete or Change.SetLifetime);

    /// <summary>The other members are indexes of the values. Comparing them would only take time.</summary>
    public override object GetComparedValue(Store state) => (state.Values, state.Now);

    /// <summary>An empty batch at each deadline, so that keys expire; and every second before it, so that TTL counts down.</summary>
    public override RaftTimer<Store>? GetNextTimer(Store state) => state.NextDeadline.Case is long deadline
        ? At(TimeSpan.FromMilliseconds(Math.Min(deadline, state.Now + MaxClockAge)), new ChangeBatch(0, Seq<Change>()))
        : null;

    public static (Store State, Seq<ChangeResult> Result) ApplyBatch(Store store, ChangeBatch batch, ApplyContext context)
    {
        var newStore = store.AdvanceClock(context.ElapsedTime.Ticks / TimeSpan.TicksPerMillisecond, MaxRemovalsPerBatch);
        var results  = new ChangeResult[batch.Changes.Count];
        for (var i = 0; i < results.Length; i++) (newStore, results[i]) = Apply(newStore, WithDuration(batch.Changes[i], batch.Time));

        return (newStore, toSeq(results));
    }

    /// <summary>Parses a 64-bit integer as Redis does: only the canonical form, without a plus sign or leading zeros.</summary>
    public static Option<long> ParseInteger(Bytes text) =>
        Utf8Parser.TryParse(text.Span, out long number, out var length) && length == text.Length
        && (text.Span is [(byte)'0'] || text.Span is [>= (byte)'1' and <= (byte)'9', ..]
            || text.Span is [(byte)'-', >= (byte)'1' and <= (byte)'9', ..])
            ? number
            : None;

    protected override ISerializer<T>? CreateSerializer<T>() =>
        new StoreSerializer() as ISerializer<T>
        ?? new ChangeBatchSerializer() as ISerializer<T>
        ?? new ChangeResultsSerializer() as ISerializer<T>;

    /// <summary>Converts a date to a duration, by the clock of the node that received it. A wrong clock affects only this key.</summary>
    private static Change WithDuration(Change change, long receivedAt) =>
        change is Change.Set { Lifetime: Lifetime.Until end } set ? set with { Lifetime = end.ToDuration(receivedAt) }
        : change is Change.SetLifetime { Lifetime: Lifetime.Until newEnd } update ? update with { Lifetime = newEnd.ToDuration(receivedAt) }
        : change;

    private static (Store, ChangeResult) Apply(Store store, Change change) => change switch
    {
        Change.Set set => Set(store, set),
        Change.SetMany(var pairs) => (pairs.Fold(store, (current, pair) =>
            current.Put(pair.Key.Copy(), new StoredValue(pair.Value.Copy(), None))), Ok),
        Change.Delete(var keys) => Delete(store, keys),
        Change.GetAndDelete(var key) => (store.Remove(key), CreateOldValueResult(store.GetValue(key))),
        Change.Increment(var key, var delta) => Increment(store, key, delta),
        Change.Append(var key, var value) => Append(store, key, value),
        Change.CompareAndSwap(var key, var expected, var value) => CompareAndSwap(store, key, expected, value),
        Change.SetLifetime(var key, var lifetime) => SetLifetime(store, key, lifetime),
    };

    private static (Store, ChangeResult) Set(Store store, Change.Set set)
    {
        var old          = set.DependsOnOldValue ? store.Find(set.Key) : None;
        var conditionMet = set.Condition == SetCondition.Always || old.IsSome == (set.Condition == SetCondition.IfPresent);
        var newStore     = conditionMet
            ? store.Put(set.Key.Copy(), new StoredValue(
                set.Value.Copy(), GetDeadline(store, old.Bind(stored => stored.Deadline), set.Lifetime)))
            : store;
        var result = set.ReturnsOldValue ? CreateOldValueResult(old.Map(stored => stored.Value))
            : conditionMet ? Ok
            : NoValue;
        return (newStore, result);
    }

    private static (Store, ChangeResult) Delete(Store store, Seq<Key> keys)
    {
        var count = 0;
        foreach (var key in keys)
        {
            if (store.Find(key).IsSome) count++;            // an expired key is removed too, but does not count
            store = store.Remove(key);
        }

        return (store, new ChangeResult.Integer(count));
    }

    private static (Store, ChangeResult) Increment(Store store, Key key, long delta)
    {
        var old = store.Find(key).IfNone(new StoredValue(Zero, None));
        if (ParseInteger(old.Value).Case is not long number) return Reject(store, RejectionReason.NotAnInteger);

        var overflows = delta > 0 ? number > long.MaxValue - delta : number < long.MinValue - delta;
        if (overflows) return Reject(store, RejectionReason.Overflow);

        var sum  = number + delta;
        var text = Bytes.FromText(sum.ToString(CultureInfo.InvariantCulture));
        return (store.Put(key.Copy(), old with { Value = text }), new ChangeResult.Integer(sum));
    }

    private static (Store, ChangeResult) Append(Store store, Key key, Bytes value)
    {
        var old = store.Find(key).IfNone(new StoredValue(Bytes.Empty, None));
        if (old.Value.Length + value.Length > MaxValueBytes) return Reject(store, RejectionReason.ValueTooLong);

        var combined = new byte[old.Value.Length + value.Length];
        old.Value.Span.CopyTo(combined);
        value.Span.CopyTo(combined.AsSpan(old.Value.Length));
        return (store.Put(key.Copy(), old with { Value = new Bytes(combined) }), new ChangeResult.Integer(combined.Length));
    }

    private static (Store, ChangeResult) CompareAndSwap(Store store, Key key, Bytes expected, Bytes value) =>
        store.Find(key).Case is StoredValue old && old.Value == expected
            ? (store.Put(key.Copy(), old with { Value = value.Copy() }), new ChangeResult.Integer(1))
            : (store, new ChangeResult.Integer(0));

    private static (Store, ChangeResult) SetLifetime(Store store, Key key, Lifetime lifetime)
    {
        if (store.Find(key).Case is not StoredValue old) return (store, new ChangeResult.Integer(0));

        var deadline = GetDeadline(store, old.Deadline, lifetime);
        var changes  = deadline.IsSome || old.Deadline.IsSome;
        return (changes ? store.Put(key.Copy(), old with { Deadline = deadline }) : store,
            new ChangeResult.Integer(changes ? 1 : 0));
    }

    private static (Store, ChangeResult) Reject(Store store, RejectionReason reason) => (store, new ChangeResult.Rejected(reason));

    /// <remarks>Lifetimes count from the store's clock. Dates do not get here: see <see cref="WithDuration"/>.</remarks>
    private static Option<long> GetDeadline(Store store, Option<long> oldDeadline, Lifetime lifetime) => lifetime switch
    {
        Lifetime.Forever => None,
        Lifetime.Unchanged => oldDeadline,
        Lifetime.For(var milliseconds) => milliseconds >= long.MaxValue - store.Now
            ? long.MaxValue
            : store.Now + milliseconds + (milliseconds > 0 ? RoundingMargin : 0),
        _ => throw Unreachable.Case(lifetime),
    };

    private static ChangeResult CreateOldValueResult(Option<Bytes> value) =>
        value.Case is Bytes bytes ? new ChangeResult.OldValue(bytes) : NoValue;
}
