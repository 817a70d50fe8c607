using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;

namespace RxRaft.Hosting;

/// <summary>The settings of the cluster as a source of the configuration. Thread-safe.</summary>
/// <param name="sections">Those that this process takes; empty for all.</param>
internal sealed class SettingsProvider(string[] sections) : ConfigurationProvider, IConfigurationSource
{
    /// <summary>The state from which this thread is binding options. Work that their setup starts must not inherit it.</summary>
    [ThreadStatic]
    private static (SettingsProvider? Owner, SettingsState? State) pinned;

    private readonly ConcurrentDictionary<(Type Type, string Name), Publication> lastAccepted = [], lastRejected = [];
    private volatile Publication? current;

    /// <summary>Null until the settings are loaded.</summary>
    public SettingsState? Current => current?.State;

    /// <summary>The options for which the current values are invalid. Those without earlier values throw.</summary>
    public IEnumerable<(Type Type, bool HasEarlierValues)> RejectingOptions => lastRejected
        .Where(options => options.Value == current)
        .Select(options => (options.Key.Type, lastAccepted.ContainsKey(options.Key)));

    /// <summary>Called when options reject a state for the first time.</summary>
    public Action<Type, Exception> OnRejected { get; set; } = (_, _) => { };

    private SettingsState Visible => (pinned.Owner == this ? pinned.State : Current) ?? SettingsState.Empty;

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    /// <summary>Replaces all values, and runs the listeners of the configuration. One call at a time.</summary>
    /// <exception cref="AggregateException">A listener has thrown. The others have run.</exception>
    public void Publish(SettingsState state)
    {
        var others = state.Values.Keys.Where(key => sections is not [] && !sections.Any(own => SettingsStateMachine.IsInSection(key, own)));
        current = new((current?.Number ?? 0) + 1, state with { Values = state.Values.RemoveRange(others) });
        OnReload();
    }

    /// <summary>Creates options from one state. If the current one does not fit them, it is the last one that did.</summary>
    /// <remarks>A binder reads one key at a time, so a change in between would give it a mix of old and new values.</remarks>
    public T Bind<T>(string name, bool isFromConfiguration, Func<T> create)
    {
        if (current is not { } latest) return CreateFrom(SettingsState.Empty, create);

        var key = (typeof(T), name);
        try
        {
            var options = CreateFrom(latest.State, create);
            lastAccepted.AddOrUpdate(key, latest, (_, other) => other.Number > latest.Number ? other : latest);
            lastRejected.TryRemove(new(key, latest));
            return options;
        }
        catch (Exception failure) when (isFromConfiguration)
        {
            if (lastRejected.GetValueOrDefault(key) != latest) OnRejected(typeof(T), failure);
            lastRejected[key] = latest;
            if (!lastAccepted.TryGetValue(key, out var earlier)) throw;
            return CreateFrom(earlier.State, create);
        }
    }

    public override bool TryGet(string key, out string? value) => Visible.Values.TryGetValue(key, out value);

    /// <remarks>An assignment to the configuration goes to all its sources. It must not make this process differ from the others.</remarks>
    public override void Set(string key, string? value) { }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        var prefix = parentPath is null ? "" : parentPath + ConfigurationPath.KeyDelimiter;
        return Visible.Values.Keys
            .Where(key => key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
            .Select(key => key[prefix.Length..].Split(ConfigurationPath.KeyDelimiter)[0])
            .Concat(earlierKeys)
            .Order(ConfigurationKeyComparer.Instance);
    }

    private T CreateFrom<T>(SettingsState state, Func<T> create)
    {
        var outer = pinned;
        pinned = (this, state);
        try
        {
            return create();
        }
        finally
        {
            pinned = outer;
        }
    }

    /// <param name="Number">Orders the states. Their revisions go back when the cluster is restored.</param>
    private sealed record Publication(long Number, SettingsState State);
}
