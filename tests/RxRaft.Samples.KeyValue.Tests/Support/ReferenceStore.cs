using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Samples.KeyValue;

/// <summary>A simple mutable implementation of the store, to compare the real one with. Keys and values are in hexadecimal.</summary>
internal sealed class ReferenceStore
{
    private const string Done = "done", Nothing = "nothing";

    private long now, date;

    public Dictionary<string, (string Value, long? Deadline)> Entries { get; } = [];

    /// <returns>One result for each change, in the form of <see cref="ConvertResult"/>.</returns>
    public List<object> Apply(ChangeBatch batch)
    {
        now  = Math.Max(now, batch.Time);
        date = batch.Time;
        RemoveExpiredKeys();
        return [.. batch.Changes.Select(change => Apply(change)).ToList()];
    }

    /// <summary>Converts a result of the real store for the comparison.</summary>
    public static object ConvertResult(ChangeResult result) => result switch
    {
        ChangeResult.Ok => Done,
        ChangeResult.NoValue => Nothing,
        ChangeResult.Integer(var number) => number,
        ChangeResult.OldValue(var value) => ToHex(value),
        ChangeResult.Rejected(var reason) => reason,
        _ => throw new InvalidOperationException($"{result}"),
    };

    /// <summary>Returns the entries of the real store that clients can see, for the comparison.</summary>
    public static Dictionary<string, (string Value, long? Deadline)> GetVisibleEntries(Store store) => store.Entries
        .Where(entry => !entry.Value.HasExpired(store.Now))
        .ToDictionary(entry => ToHex(entry.Key), entry => (ToHex(entry.Value.Value), entry.Value.Deadline.ToNullable()));

    private void RemoveExpiredKeys()
    {
        foreach (var key in Entries.Where(entry => entry.Value.Deadline <= now).Select(entry => entry.Key).ToList()) Entries.Remove(key);
    }

    private object Apply(Change change)
    {
        RemoveExpiredKeys();
        return change switch
        {
            Change.Set set => Set(set),
            Change.SetMany(var pairs) => SetMany(pairs),
            Change.Delete(var keys) => (long)keys.Count(key => Entries.Remove(ToHex(key))),
            Change.GetAndDelete(var key) => Entries.Remove(ToHex(key), out var old) ? old.Value : Nothing,
            Change.Increment(var key, var delta) => Increment(ToHex(key), delta),
            Change.Append(var key, var value) => Append(ToHex(key), value),
            Change.CompareAndSwap(var key, var expected, var value) => CompareAndSwap(ToHex(key), ToHex(expected), ToHex(value)),
            Change.SetLifetime(var key, var lifetime) => SetLifetime(ToHex(key), lifetime),
            _ => throw new InvalidOperationException($"{change}"),
        };
    }

    private object Set(Change.Set set)
    {
        var key          = ToHex(set.Key);
        var exists       = Entries.TryGetValue(key, out var old);
        var conditionMet = set.Condition == SetCondition.Always || (set.Condition == SetCondition.IfPresent) == exists;
        if (conditionMet) Entries[key] = (ToHex(set.Value), GetDeadline(set.Lifetime, old.Deadline));
        return set.ReturnsOldValue ? exists ? old.Value : Nothing : conditionMet ? Done : Nothing;
    }

    private string SetMany(Seq<(Key Key, Bytes Value)> pairs)
    {
        foreach (var (key, value) in pairs) Entries[ToHex(key)] = (ToHex(value), null);
        return Done;
    }

    private object Increment(string key, long delta)
    {
        var (value, deadline) = Entries.GetValueOrDefault(key, (ToHex(Bytes.FromText("0")), null));
        var text = System.Text.Encoding.UTF8.GetString(Convert.FromHexString(value));
        if (!long.TryParse(text, out var number) || $"{number}" != text) return RejectionReason.NotAnInteger;
        try
        {
            var sum = checked(number + delta);
            Entries[key] = (ToHex(Bytes.FromText($"{sum}")), deadline);
            return sum;
        }
        catch (OverflowException)
        {
            return RejectionReason.Overflow;
        }
    }

    private long Append(string key, Bytes value)
    {
        var (old, deadline) = Entries.GetValueOrDefault(key, ("", null));
        Entries[key] = (old + ToHex(value), deadline);
        return (old + ToHex(value)).Length / 2;
    }

    private long CompareAndSwap(string key, string expected, string value)
    {
        if (!Entries.TryGetValue(key, out var old) || old.Value != expected) return 0;

        Entries[key] = (value, old.Deadline);
        return 1;
    }

    private long SetLifetime(string key, Lifetime lifetime)
    {
        if (!Entries.TryGetValue(key, out var old)) return 0;

        var deadline = GetDeadline(lifetime, old.Deadline);
        Entries[key] = (old.Value, deadline);
        return deadline is null && old.Deadline is null ? 0 : 1;
    }

    private long? GetDeadline(Lifetime lifetime, long? oldDeadline) => lifetime switch
    {
        Lifetime.For(long.MaxValue) => long.MaxValue,
        Lifetime.For(> 0 and var milliseconds) => now + milliseconds + 1,
        Lifetime.For(var milliseconds) => now + milliseconds,
        Lifetime.Until(var time) => GetDeadline(new Lifetime.For(Math.Max(time - date, 0)), oldDeadline),
        Lifetime.Unchanged => oldDeadline,
        _ => null,
    };

    private static string ToHex(Key key) => ToHex(key.Name);

    private static string ToHex(Bytes bytes) => Convert.ToHexString(bytes.Span);
}
