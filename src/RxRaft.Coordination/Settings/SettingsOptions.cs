using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Threading;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>The options of one type and name.</summary>
internal sealed record OptionsId(Type Type, string Name)
{
    public override string ToString() => Name == Options.DefaultName ? Type.Name : $"{Type.Name} '{Name}'";
}

/// <summary>The usual factory of options, except that it gives them no mix of the values before and after a change.</summary>
internal sealed class SettingsOptionsFactory<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    SettingsProvider settings, IEnumerable<IConfigureOptions<T>> setups, IEnumerable<IPostConfigureOptions<T>> postSetups,
    IEnumerable<IValidateOptions<T>> validations)
    : IOptionsFactory<T> where T : class
{
    private readonly OptionsFactory<T> factory = new(setups, postSetups, validations);

    public T Create(string name)
    {
        using var pin = settings.PinCurrentValues();
        return factory.Create(name);
    }
}

/// <summary>The usual <see cref="IOptions{TOptions}"/>, except that it keeps neither a dry run nor what precedes the settings.</summary>
/// <remarks>The host creates all hosted services before it starts one, so their constructors run before the settings arrive.</remarks>
internal sealed class SettingsOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    SettingsProvider settings, IOptionsFactory<T> factory, IEnumerable<IOptionsChangeTokenSource<T>> sources)
    : IOptions<T> where T : class
{
    private readonly Lock gate = new();

    /// <summary>The keys and sections from which <see cref="early"/> was created.</summary>
    private readonly System.Collections.Generic.HashSet<string> earlyPaths = new(SettingsKeys.Comparer);

    private volatile T? kept;

    /// <summary>The instance from before the settings. Services may have stored it.</summary>
    private T? early;

    public T Value => kept ?? Create();

    /// <remarks>A native program cannot list the fields.</remarks>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A field that was trimmed has no reader")]
    private static bool TryCopy(T from, T to)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || from.GetType() != to.GetType()) return false;

        const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        for (var type = to.GetType(); type is not null; type = type.BaseType)
            foreach (var member in type.GetFields(OwnFields)) member.SetValue(to, member.GetValue(from));

        return true;
    }

    private T Create()
    {
        if (!settings.IsInDryRun) return CreateOnce();
        if (sources.Any()) return factory.Create(Options.DefaultName);

        using var pin = SettingsProvider.Unpin();
        return CreateOnce();
    }

    private T CreateOnce()
    {
        lock (gate)
        {
            if (kept is not null) return kept;

            // The node runs before the settings arrive, and must keep the options with which it has started.
            if (typeof(T) == typeof(RaftOptions)) return kept = factory.Create(Options.DefaultName);

            // Before the second look at the settings, so that their arrival cannot fall between the two.
            if (early is null && settings.First is null) settings.FirstPublished += OnFirstSettings;
            if (settings.First is { } first) return kept = Complete(first);

            early ??= CreateEarly();
            settings.Record(earlyPaths);
            return early;
        }
    }

    private T CreateEarly()
    {
        using var pin = settings.PinAndRecord(earlyPaths);
        return factory.Create(Options.DefaultName);
    }

    /// <summary>Returns the final instance. Once services run, they could see a half-changed one, so then it is another.</summary>
    private T Complete(FirstSettings first)
    {
        if (early is not null && !first.Affect(earlyPaths)) return early;

        var complete = factory.Create(Options.DefaultName);
        return early is not null && first.IsBeforeStart && TryCopy(complete, early) ? early : complete;
    }

    private void OnFirstSettings()
    {
        try
        {
            _ = Value;
        }
        catch (Exception)
        {
            // The next reader tries again, and gets the exception.
        }
    }
}

/// <summary>The usual monitor of options, except that neither a reload of the settings nor a dry run can spoil its cache.</summary>
/// <remarks>
/// Each reload creates all options again, and Microsoft.Extensions.Options 10 caches an exception until the next one. So one change of an
/// unrelated key could make these options throw in all processes.
/// </remarks>
internal sealed class SettingsOptionsMonitor<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>
    : OptionsMonitor<T> where T : class
{
    private readonly SettingsProvider settings;
    private readonly IOptionsFactory<T> factory;
    private readonly bool followsConfiguration;

    public SettingsOptionsMonitor(
        SettingsProvider settings, IOptionsFactory<T> factory, IEnumerable<IOptionsChangeTokenSource<T>> sources,
        IOptionsMonitorCache<T> cache)
        : base(sources.Any() ? new FallbackFactory(settings, factory) : factory, sources, cache) =>
        (this.settings, this.factory, followsConfiguration) = (settings, factory, sources.Any());

    /// <remarks>A reload may call this while the constructor of the base class runs.</remarks>
    public override T Get(string? name)
    {
        if (settings is not { BypassesCaches: true }) return base.Get(name);
        if (followsConfiguration) return factory.Create(name ?? Options.DefaultName);

        using var pin = SettingsProvider.Unpin();
        return base.Get(name);
    }

    private sealed class FallbackFactory(SettingsProvider settings, IOptionsFactory<T> factory) : IOptionsFactory<T>
    {
        private readonly ConcurrentDictionary<string, T> latest = [];

        public T Create(string name)
        {
            try
            {
                return latest[name] = factory.Create(name);
            }
            catch (Exception) when (settings.FindFallback(new(typeof(T), name), latest.GetValueOrDefault(name)) is T fallback)
            {
                return latest[name] = fallback;
            }
        }
    }
}

/// <summary>Creates the options of one type, for code that does not know that type.</summary>
internal interface IOptionsCreator
{
    /// <summary>The names of the options that follow the configuration.</summary>
    IEnumerable<string> BoundNames { get; }

    object Create(string name);
}

/// <inheritdoc/>
internal sealed class OptionsCreator<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    IOptionsFactory<T> factory, IEnumerable<IOptionsChangeTokenSource<T>> sources) : IOptionsCreator where T : class
{
    public IEnumerable<string> BoundNames => sources.Select(source => source.Name ?? Options.DefaultName).Distinct();

    public object Create(string name) => factory.Create(name);
}
