using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;

namespace RxRaft.Hosting;

/// <summary>The settings of the cluster as a source of the configuration. Thread-safe.</summary>
internal sealed class SettingsProvider : ConfigurationProvider, IConfigurationSource
{
    /// <summary>The state from which this thread is binding options. Work that their setup starts must not inherit it.</summary>
    [ThreadStatic]
    private static (SettingsProvider? Owner, SettingsState? State) pinned;

    private readonly ConcurrentDictionary<(Type Type, string Name), Binding> bindings = [];
    private volatile SettingsState? current;

    /// <summary>Null until the settings are loaded.</summary>
    public SettingsState? Current => current;

    /// <summary>The options that keep earlier values, because the current ones cannot be bound or are invalid.</summary>
    public IEnumerable<Type> RejectingOptions =>
        bindings.Where(binding => binding.Value.Rejected is { } rejected && rejected == current).Select(binding => binding.Key.Type);

    /// <summary>Called when options reject a state for the first time.</summary>
    public Action<Type, Exception> OnRejected { get; set; } = (_, _) => { };

    private SettingsState Visible => (pinned.Owner == this ? pinned.State : current) ?? SettingsState.Empty;

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    /// <summary>Replaces all values, and runs the listeners of the configuration. One call at a time.</summary>
    /// <exception cref="AggregateException">A listener has thrown. The others have run.</exception>
    public void Publish(SettingsState state)
    {
        current = state;
        OnReload();
    }

    /// <summary>Creates options from one state. If the current one does not fit them, it is the last one that did.</summary>
    /// <remarks>A binder reads one key at a time, so a change in between would give it a mix of old and new values.</remarks>
    public T Bind<T>(string name, Func<T> create)
    {
        if (current is not { } state) return CreateFrom(SettingsState.Empty, create);

        var key = (typeof(T), name);
        try
        {
            var options = CreateFrom(state, create);
            bindings.AddOrUpdate(key, new Binding(state), (_, other) => state == current ? new(state) : other);
            return options;
        }
        catch (Exception failure) when (bindings.TryGetValue(key, out var last) && last.Accepted != state)
        {
            var options = CreateFrom(last.Accepted, create);
            if (last.Rejected != state && bindings.TryUpdate(key, last with { Rejected = state }, last)) OnRejected(typeof(T), failure);
            return options;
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

    /// <summary>The last state from which some options were created, and a later one from which they could not be.</summary>
    private sealed record Binding(SettingsState Accepted, SettingsState? Rejected = null);
}
