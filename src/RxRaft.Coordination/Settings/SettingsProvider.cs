using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Coordination;

/// <summary>The first settings that a process has taken from the cluster.</summary>
/// <param name="IsBeforeStart">Whether they have arrived before any hosted service has started.</param>
internal sealed record FirstSettings(SettingValues Values, bool IsBeforeStart)
{
    /// <summary>Whether options that have read these keys and sections may have missed a setting.</summary>
    public bool Affect(IReadOnlySet<string> readPaths) =>
        Values.Keys.Any(key => readPaths.Contains(SettingsProvider.RootPath) || SettingsKeys.IsCoveredBy(key, readPaths));
}

/// <summary>The settings of the cluster as a source of the configuration. Thread-safe.</summary>
/// <param name="sections">Those that this process takes; empty for all.</param>
internal sealed class SettingsProvider(string[] sections) : ConfigurationProvider, IConfigurationSource
{
    /// <summary>Stands for the list of all top sections among the paths that options have read.</summary>
    public const string RootPath = "";

    /// <summary>The values from which this thread is binding options. Work that their setup starts must not inherit them.</summary>
    [ThreadStatic]
    private static Pin? pinned;

    private volatile View current = View.Empty;

    /// <summary>The dry run of the values that are being published; null at other times.</summary>
    private volatile DryRun? reloading;

    /// <summary>The values of which the listeners know.</summary>
    private SettingValues published = SettingsState.Empty.Values;

    private IConfigurationRoot? root;

    /// <summary>The id of the thread that runs the listeners; 0 if none does.</summary>
    private volatile int publisher;

    private volatile FirstSettings? first;

    /// <summary>Raised once, before the listeners of the configuration run.</summary>
    public event Action? FirstPublished;

    /// <summary>Null until settings of the cluster are published.</summary>
    public FirstSettings? First => first;

    /// <summary>Whether this thread runs a listener of the configuration.</summary>
    public bool IsInListener => publisher == Environment.CurrentManagedThreadId;

    /// <summary>Whether this thread is in the setup of options, and other options must come from the same values as those.</summary>
    /// <remarks>
    /// Otherwise a dry run would miss a rule between two types of options, or leave its values in the cache. And in a reload,
    /// Microsoft.Extensions.Options 10 empties the caches one after the other, so derived options would miss it.
    /// </remarks>
    public bool BypassesCaches => pinned is { } pin && pin.Owner == this && (pin.ReadPaths is not null || reloading is not null);

    /// <summary>Whether this thread sees values that are only tried, and may never be published.</summary>
    public bool IsInDryRun => pinned is { IsDryRun: true } pin && pin.Owner == this;

    /// <summary>Lets this thread see the published values again, for something that is kept.</summary>
    public static PinScope Unpin() => new(pin: null);

    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        root = builder as IConfigurationRoot;
        return this;
    }

    /// <summary>Returns the settings that this process takes.</summary>
    public SettingValues SelectOwnSections(SettingValues all)
    {
        if (sections is []) return all;

        // A section is also replaced if one above it is.
        var marks =
            from section in sections
            let above = SettingsKeys.GetPath(section).Select(path => all.GetValueOrDefault(SettingsKeys.CreateReplaceMark(path)))
            select new Setting(SettingsKeys.CreateReplaceMark(section), above.FirstOrDefault(mark => mark is not null));
        var others = all.Keys.Where(key => !sections.Any(section => SettingsKeys.IsInSection(key, section)));
        return SettingsState.Overwrite(all.RemoveRange(others), marks);
    }

    /// <summary>Replaces all values, and runs the listeners of the configuration if one has changed. One call at a time.</summary>
    /// <param name="isStarting">Whether the start of the host waits for these values.</param>
    /// <exception cref="AggregateException">A listener has thrown. The others have run.</exception>
    /// <remarks>A reload creates all options again. Polly 8.9.1 then closes its open circuits, so none may be needless.</remarks>
    public void Publish(DryRun accepted, bool isStarting = false)
    {
        current = new(accepted.Values);
        var isFirst = first is null;
        first ??= new(accepted.Values, isStarting);
        if (SettingsState.FindChangedKeys(published, accepted.Values) is []) return;

        published = accepted.Values;

        // Microsoft.FeatureManagement 4.8.0 reads this property instead of calling TryGet, if it merges the flags of several sources.
        Data = current.Values.ToDictionary(pair => pair.Key, string? (pair) => pair.Value, SettingsKeys.Comparer);
        (reloading, publisher) = (accepted, Environment.CurrentManagedThreadId);
        try
        {
            if (isFirst) FirstPublished?.Invoke();
            OnReload();
        }
        finally
        {
            (reloading, publisher) = (null, 0);
        }
    }

    /// <summary>Shows values to all readers, but tells no listener. Only while the host starts.</summary>
    /// <param name="values">All settings of the cluster.</param>
    public void Preview(SettingValues values) => current = new(SelectOwnSections(values));

    /// <summary>Returns what stands in for options whose setup fails during <see cref="Publish"/>; otherwise null.</summary>
    /// <param name="latest">Their instance so far. It is still right if the dry run has failed, because they read no changed key.</param>
    public object? FindFallback(OptionsId options, object? latest) =>
        reloading?.Bindings.FirstOrDefault(binding => binding.Id == options) is { AreAllPathsKnown: true } tried
            ? tried.Instance ?? latest
            : null;

    /// <summary>Lets this thread keep the values that it sees now.</summary>
    /// <remarks>A binder reads one key at a time, so a change in between would give it a mix of old and new values.</remarks>
    public PinScope PinCurrentValues() => new(pinned?.Owner == this ? pinned : new(this, current, ReadPaths: null));

    /// <summary>Like <see cref="PinCurrentValues"/>, and collects the keys and sections that the thread reads.</summary>
    public PinScope PinAndRecord(ISet<string> readPaths) => new(new(this, pinned?.Owner == this ? pinned.View : current, readPaths));

    /// <summary>Records that this thread has used options which were created from these keys and sections.</summary>
    public void Record(IEnumerable<string> readPaths)
    {
        if (pinned?.Owner == this) pinned.ReadPaths?.UnionWith(readPaths);
    }

    /// <summary>Lets this thread see other values.</summary>
    /// <param name="readPaths">Gets the keys and sections that the thread reads.</param>
    public PinScope PinForDryRun(SettingValues values, ISet<string> readPaths) => new(new(this, new(values), readPaths, IsDryRun: true));

    /// <remarks>A source cannot remove the key of an earlier one. It can only give it the value null.</remarks>
    public override bool TryGet(string key, out string? value)
    {
        var view = Read(key);
        return view.Values.TryGetValue(key, out value) || (view.HidesValueOf(key) && IsInOtherSource(key));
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
        if (pinned is not { } pin || pin.Owner != this) return current;

        pin.ReadPaths?.Add(path ?? RootPath);
        return pin.View;
    }

    private bool IsInOtherSource(string key) => root?.Providers.Any(source => source != this && source.TryGet(key, out _)) ?? true;

    /// <summary>Ends a pin, on the thread that has begun it.</summary>
    public readonly ref struct PinScope
    {
        private readonly Pin? outer;

        public PinScope(Pin? pin) => (outer, pinned) = (pinned, pin);

        public void Dispose() => pinned = outer;
    }

    /// <param name="ReadPaths">Null if they are not needed.</param>
    public sealed record Pin(SettingsProvider Owner, View View, ISet<string>? ReadPaths, bool IsDryRun = false);

    /// <summary>Separates the marks of replaced sections from the values.</summary>
    public sealed class View(SettingValues all)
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
