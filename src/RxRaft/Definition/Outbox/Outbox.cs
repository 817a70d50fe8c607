using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A transactional outbox: side effects, such as emails, that wait in a state until the leader performs them. Immutable.</summary>
/// <typeparam name="T">Describes the work. It must be immutable, like the rest of the state.</typeparam>
/// <remarks>
/// <c>Apply</c> adds an item together with the change that causes it, so no failure can separate the two. <c>AddOutbox</c> of
/// RxRaft.Hosting handles each item <b>at least once</b>, and then proposes a command that removes it.
/// Adding and removing take logarithmic time.
/// </remarks>
public sealed class Outbox<T> : IOutbox
{
    private const int MaxNameLength = 32;

    private static readonly Comparer<OutboxItem<T>> KeyOrder =
        Comparer<OutboxItem<T>>.Create((first, second) => Nullable.Compare(OutboxKey.Parse(first.Key), OutboxKey.Parse(second.Key)));

    /// <summary>Creates an empty outbox.</summary>
    /// <param name="name">
    /// 1 to 32 ASCII letters, digits, <c>-</c> or <c>_</c>. It begins each key, and names the outbox in metrics and alarms.
    /// Each outbox of a state needs its own name.
    /// </param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public Outbox(string name) : this(name, []) { }

    /// <summary>Creates an outbox again from its properties. For serializers.</summary>
    /// <param name="name">Its <see cref="Name"/>.</param>
    /// <param name="items">Its <see cref="Items"/>.</param>
    /// <exception cref="ArgumentException">The name is invalid, or the items have invalid keys or are out of order.</exception>
    [JsonConstructor]
    public Outbox(string name, ImmutableList<OutboxItem<T>> items)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(items);
        if (name.Length is 0 or > MaxNameLength || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_'))
            throw new ArgumentException($"The name is '{name}': use 1 to {MaxNameLength} ASCII letters, digits, - or _", nameof(name));

        OutboxKey? previous = null;
        foreach (var item in items)
        {
            var key = OutboxKey.Parse(item.Key);
            if (Nullable.Compare(previous, key) >= 0)
                throw new ArgumentException($"The key '{item.Key}' is invalid or out of order: add new items with Add", nameof(items));
            previous = key;
        }

        (Name, Items) = (name, items);
    }

    private Outbox(Outbox<T> previous, ImmutableList<OutboxItem<T>> items) => (Name, Items) = (previous.Name, items);

    /// <summary>The name with which the outbox was created.</summary>
    public string Name { get; }

    /// <summary>The items that wait or are being handled, oldest first.</summary>
    public ImmutableList<OutboxItem<T>> Items { get; }

    /// <summary>Returns the outbox with one more item, which gets a new key. One command can add any number of items.</summary>
    /// <param name="value">Describes the work.</param>
    /// <param name="context">The context of the current call of <c>Apply</c>.</param>
    /// <param name="group">The item waits until the earlier ones of this group are removed. Null if it need not wait.</param>
    /// <param name="receiver">
    /// Names the system that gets the item and can fail on its own, such as the host of a webhook. Each receiver has its own queue and
    /// its own limit of calls, so one that is slow or down delays only its own items. Items with null share their queues.
    /// </param>
    public Outbox<T> Add(T value, ApplyContext context, string? group = null, string? receiver = null)
    {
        var key = new OutboxKey(context.Term.Value, context.Index.Value, Number: 0);
        if (!Items.IsEmpty && OutboxKey.Parse(Items[^1].Key) is { } last && last.CompareTo(key) >= 0)
            key = last with { Number = last.Number + 1 };
        return new(this, Items.Add(new()
        {
            Key = key.Format(Name),
            Value = value,
            Group = group,
            AddedAt = context.WallClock,
            Receiver = receiver,
        }));
    }

    /// <summary>Returns the outbox without the item of this key; the same outbox if it has none, as when a command is repeated.</summary>
    /// <remarks>Any command may remove an item, to give it up. An attempt that has already begun continues.</remarks>
    public Outbox<T> Remove(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return IndexOf(key) is >= 0 and var index ? new(this, Items.RemoveAt(index)) : this;
    }

    internal bool Contains(string key) => IndexOf(key) >= 0;

    /// <param name="earlier">An outbox from which this one was made by <see cref="Add"/> and <see cref="Remove"/>.</param>
    internal IEnumerable<OutboxItem<T>> FindAddedSince(Outbox<T> earlier)
    {
        for (var i = CountKeptFrom(earlier); i < Items.Count; i++) yield return Items[i];
    }

    /// <inheritdoc cref="FindAddedSince"/>
    /// <remarks>Each is found by a binary search for the next position at which the lists differ, because a backlog may be large.</remarks>
    internal IEnumerable<OutboxItem<T>> FindRemovedSince(Outbox<T> earlier)
    {
        var keptCount = CountKeptFrom(earlier);
        var low = 0;
        for (var found = 0; found < earlier.Items.Count - keptCount; found++)
        {
            for (var high = keptCount; low < high;)
            {
                var middle = low + (high - low) / 2;
                if (Items[middle].Key == earlier.Items[middle + found].Key) low = middle + 1;
                else high = middle;
            }

            yield return earlier.Items[low + found];
        }
    }

    private int CountKeptFrom(Outbox<T> earlier) =>
        earlier.Items.IsEmpty ? 0 : Search(earlier.Items[^1].Key) is var index && index >= 0 ? index + 1 : ~index;

    private int IndexOf(string key) => Search(key) is >= 0 and var index && Items[index].Key == key ? index : -1;

    private int Search(string key) => Items.BinarySearch(new() { Key = key, Value = default! }, KeyOrder);
}
