using System.Collections.Immutable;

namespace RxRaft.Hosting;

/// <summary>Changes of several settings that are applied together, and only if all conditions hold. Immutable.</summary>
/// <example><c>new SettingsChange().If("Limits:Max", "10").Set("Limits:Max", "20").Remove("Limits:Min")</c></example>
/// <remarks>
/// A key has 1 to 256 printable ASCII characters, with <c>:</c> between its sections. As in any configuration, its case does not matter.
/// A value has at most 16,384 characters. Of several writes to one key, the last one counts.
/// </remarks>
public sealed class SettingsChange
{
    internal SettingsCommand Command { get; private init; } = new([], []);

    /// <summary>Returns a change that also sets a key.</summary>
    /// <exception cref="ArgumentException">The key is invalid, or the value is null or too long.</exception>
    public SettingsChange Set(string key, string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return new() { Command = Command with { Writes = Add(Command.Writes, new(key, value)) } };
    }

    /// <summary>Returns a change that also removes a key, if it exists. The other sources of the configuration then count again.</summary>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public SettingsChange Remove(string key) => new() { Command = Command with { Writes = Add(Command.Writes, new(key, Value: null)) } };

    /// <summary>Returns a change that is only applied if a key has a value before it (compare-and-set).</summary>
    /// <param name="key">Any key, also one that the change does not write.</param>
    /// <param name="expected">Compared ordinally. Null if the key must not exist in the cluster.</param>
    /// <exception cref="ArgumentException">The key is invalid, or the value is too long.</exception>
    public SettingsChange If(string key, string? expected) =>
        new() { Command = Command with { Conditions = Add(Command.Conditions, new(key, expected)) } };

    private static ImmutableList<Setting> Add(ImmutableList<Setting> list, Setting setting) =>
        SettingsStateMachine.FindProblem(setting) is { } problem ? throw new ArgumentException(problem) : list.Add(setting);
}
