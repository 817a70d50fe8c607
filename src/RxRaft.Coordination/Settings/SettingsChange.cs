using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Changes of several settings that are applied together, and only if all conditions hold. Immutable.</summary>
/// <example><c>new SettingsChange().If("Limits:Max", "10").Set("Limits:Max", "20").Remove("Limits:Min")</c></example>
/// <remarks>
/// A key has 1 to 256 printable ASCII characters, with <c>:</c> between its sections. As in any configuration, its case does not matter.
/// A value has at most 16,384 characters. Of several writes to one key, the last one counts.
/// </remarks>
public sealed class SettingsChange
{
    internal SettingsCommand.Change Command { get; private init; } = new([], []);

    /// <summary>Returns a change that also sets a key.</summary>
    /// <exception cref="ArgumentException">The key is invalid, or the value is null or too long.</exception>
    public SettingsChange Set(string key, string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return Write(new(key, value));
    }

    /// <summary>Returns a change that also replaces a whole list, even a list from another source such as a file.</summary>
    /// <param name="key">The key of the list, such as <c>Limits:Partners</c>.</param>
    /// <param name="items">The new items, in order. The list may be empty.</param>
    /// <exception cref="ArgumentException">The key is invalid, or an item is null or too long.</exception>
    public SettingsChange SetList(string key, params IEnumerable<string> items)
    {
        ArgumentNullException.ThrowIfNull(items);
        return items.Index().Aggregate(Replace(key), (change, item) => change.Set(TextFormat.Invariant($"{key}:{item.Index}"), item.Item));
    }

    /// <summary>Returns a change that also empties a section, and hides what other sources have in it. Set its new keys next.</summary>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    /// <remarks>The cluster stores this as the key <c>section:$replace</c>. To end it, call <see cref="Remove"/> for the section.</remarks>
    public SettingsChange Replace(string section) => Remove(section).Set(SettingsKeys.CreateReplaceMark(section), "true");

    /// <summary>Returns a change that also removes a key and all keys below it. The values of the other sources then apply again.</summary>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public SettingsChange Remove(string key) => Write(new(key, Value: null));

    /// <summary>Returns a change that is applied only if a key has the expected value before the change (compare-and-set).</summary>
    /// <param name="key">Any key, even a key that the change does not write.</param>
    /// <param name="expected">Compared ordinally. Null if the key must not exist in the cluster.</param>
    /// <exception cref="ArgumentException">The key is invalid, or the value is too long.</exception>
    public SettingsChange If(string key, string? expected) =>
        new() { Command = Command with { Conditions = Add(Command.Conditions, new(key, expected)) } };

    /// <summary>Returns a change that names its author in the history. By default, the author is the process.</summary>
    /// <param name="author">For example the name of a user. The cluster does not check it, and keeps the first 200 characters.</param>
    /// <exception cref="ArgumentException">The author is null or empty.</exception>
    /// <remarks>With TLS, the node puts the name from a remote client's certificate before the author.</remarks>
    public SettingsChange By(string author)
    {
        ArgumentException.ThrowIfNullOrEmpty(author);
        return new() { Command = Command with { Author = ForeignNames.Clean(author) } };
    }

    private static ImmutableList<Setting> Add(ImmutableList<Setting> list, Setting setting) =>
        SettingsKeys.FindProblem(setting) is { } problem ? throw new ArgumentException(problem) : list.Add(setting);

    private SettingsChange Write(Setting setting) => new() { Command = Command with { Writes = Add(Command.Writes, setting) } };
}
