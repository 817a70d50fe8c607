using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>The settings of the cluster as a source of the configuration. Thread-safe.</summary>
/// <param name="sections">Those that this process takes; empty for all.</param>
internal sealed class SettingsProvider(string[] sections) : ConfigurationProvider, IConfigurationSource
{
    /// <summary>The values from which this thread is binding options. Work that their setup starts must not inherit them.</summary>
    [ThreadStatic]
    private static Pin? pinned;

    private volatile Publication? current;
    private IConfigurationRoot? root;

    /// <summary>The part of the settings that this process takes. Null until they are loaded.</summary>
    public SettingsState? Current => current?.State;

    /// <summary>Whether the calling thread is within <see cref="Bind"/>.</summary>
    public bool IsBinding => pinned?.Owner == this;

    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        root = builder as IConfigurationRoot;
        return this;
    }

    /// <summary>Returns the part of a state that this process takes.</summary>
    public SettingsState Select(SettingsState state) => state.Select(sections);

    /// <summary>Replaces all values, and runs the listeners of the configuration if one has changed. One call at a time.</summary>
    /// <exception cref="AggregateException">A listener has thrown. The others have run.</exception>
    /// <remarks>A reload creates all options again. Polly 8.9.1 then closes its open circuits, so none may be needless.</remarks>
    public void Publish(SettingsState state)
    {
        var (before, own) = (Current ?? SettingsState.Empty, Select(state));
        var view = new View(own.Values);
        current = new(own, view);

        // Microsoft.FeatureManagement 4.8.0 reads this property instead of calling TryGet, if it merges the flags of several sources.
        Data = view.Values.ToDictionary(pair => pair.Key, string? (pair) => pair.Value, SettingsKeys.Comparer);
        if (SettingsState.FindChangedKeys(before.Values, own.Values) is not []) OnReload();
    }

    /// <summary>Creates options while this thread sees these values, and no others.</summary>
    /// <remarks>A binder reads one key at a time, so a change in between would give it a mix of old and new values.</remarks>
    public Binding Bind(SettingValues values, Func<object> create)
    {
        var view = current is { } latest && latest.State.Values == values ? latest.View : new(values);
        var outer = pinned;
        var pin = pinned = new(this, view, ReadSections: new(SettingsKeys.Comparer));
        try
        {
            return new(create(), Failure: null, pin.ReadSections);
        }
        catch (Exception failure)
        {
            return new(Options: null, failure, pin.ReadSections);
        }
        finally
        {
            pinned = outer;
        }
    }

    /// <summary>Creates something that is kept, and so must not see the values of a validation that this thread is running.</summary>
    public static T RunOutsideBinding<T>(Func<T> create)
    {
        var outer = pinned;
        pinned = null;
        try
        {
            return create();
        }
        finally
        {
            pinned = outer;
        }
    }

    /// <summary>Goes back in the history until the options accept the values. At last it tries them without any.</summary>
    /// <param name="readSections">What the binding of the current values has read.</param>
    /// <returns>Also the values that have ended their validity. Null if they accept none.</returns>
    /// <remarks>It depends only on the state, so a process that starts later finds the same values as one that was running.</remarks>
    public (object Options, SettingValues Valid, SettingValues Invalid)? BindLastValid(
        SettingsState state, IEnumerable<string> readSections, Func<object> create)
    {
        var (read, invalid) = (readSections.ToHashSet(SettingsKeys.Comparer), state.Values);
        var earlier = state.WalkBack().TakeWhile(step => step.Change.Number > state.CloneRevision)
            .Where(step => read.Any(step.Change.Touches)).Select(step => step.Before);
        foreach (var values in state.Values.IsEmpty ? earlier : earlier.Append(SettingsState.Empty.Values))
        {
            var binding = Bind(values, create);
            if (binding.Options is { } options) return (options, values, invalid);

            read.UnionWith(binding.ReadSections);
            invalid = values;
        }

        return null;
    }

    /// <remarks>A source cannot remove the key of an earlier one. It can only give it the value null.</remarks>
    public override bool TryGet(string key, out string? value)
    {
        var view = Read(key);
        return view.Values.TryGetValue(key, out value) || (view.HidesValueOf(key) && IsInEarlierSource(key));
    }

    /// <remarks>An assignment to the configuration goes to all its sources. It must not make this process differ from the others.</remarks>
    public override void Set(string key, string? value) { }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        var view = Read(parentPath);
        var prefix = parentPath is null ? "" : parentPath + ConfigurationPath.KeyDelimiter;
        return view.FindKeys(prefix)
            .Select(key => SettingsKeys.GetTopSection(key[prefix.Length..]))
            .Concat(parentPath is not null && view.HidesChildrenOf(parentPath) ? [] : earlierKeys)
            .Order(ConfigurationKeyComparer.Instance);
    }

    /// <summary>Returns the values that this thread sees, and records what a binding reads.</summary>
    /// <param name="path">Null for the root. A binder then reads each section that it needs by its name.</param>
    private View Read(string? path)
    {
        if (pinned is not { } pin || pin.Owner != this) return current?.View ?? View.Empty;

        if (path is not null) pin.ReadSections.Add(SettingsKeys.GetTopSection(path));
        return pin.View;
    }

    private bool IsInEarlierSource(string key) =>
        root?.Providers.TakeWhile(source => source != this).Any(source => source.TryGet(key, out _)) ?? true;

    private sealed record Publication(SettingsState State, View View);

    private sealed record Pin(SettingsProvider Owner, View View, System.Collections.Generic.HashSet<string> ReadSections);

    /// <summary>Separates the marks of replaced sections from the values.</summary>
    private sealed class View(SettingValues all)
    {
        public static readonly View Empty = new(SettingsState.Empty.Values);

        private readonly string[] replaced = [.. all.Keys.Select(SettingsKeys.FindReplacedSection).OfType<string>()];

        public SettingValues Values { get; } = all.RemoveRange(all.Keys.Where(key => SettingsKeys.FindReplacedSection(key) is not null));

        private string[] Keys => field ??= [.. Values.Keys];

        /// <remarks>A binder asks for the children of each key, so a scan would take quadratic time.</remarks>
        public IEnumerable<string> FindKeys(string prefix)
        {
            var index = System.Array.BinarySearch(Keys, prefix, SettingsKeys.Comparer);
            return Keys.Skip(index < 0 ? ~index : index).TakeWhile(key => key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
        }

        public bool HidesChildrenOf(string path) => replaced.Any(section => SettingsKeys.IsInSection(path, section));

        public bool HidesValueOf(string key) =>
            replaced.Any(section => key.Length > section.Length && SettingsKeys.IsInSection(key, section));
    }
}

/// <summary>The result of one attempt to create options. It has either the options or the failure.</summary>
/// <param name="ReadSections">The top sections of the configuration that it has read.</param>
internal sealed record Binding(object? Options, Exception? Failure, IReadOnlySet<string> ReadSections);
