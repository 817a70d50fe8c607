using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Disposables;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Coordination;

/// <summary>Options of this process that cannot be created from some settings.</summary>
/// <param name="Key">The setting that is the most likely cause.</param>
internal sealed record InvalidOptions(string Options, string Key, Exception Failure);

/// <summary>One attempt to create options. It has either the instance or the failure.</summary>
/// <param name="ReadPaths">The keys and sections that these options read.</param>
/// <param name="AreAllPathsKnown">False if no attempt has succeeded so far. One that fails may not have come to all its keys.</param>
internal sealed record Binding(OptionsId Id, object? Instance, Exception? Failure, IReadOnlySet<string> ReadPaths, bool AreAllPathsKnown)
{
    public bool Reads(string key) => SettingsKeys.IsCoveredBy(key, ReadPaths);
}

/// <summary>The attempts to create all options that follow the configuration.</summary>
/// <param name="Values">The settings, as far as this process takes them.</param>
internal sealed record DryRun(SettingValues Values, IReadOnlyList<Binding> Bindings);

/// <summary>Tries settings on the options of this process, without letting other threads see them. Thread-safe.</summary>
/// <param name="registrations">Those of <paramref name="services"/>, which cannot list its types.</param>
internal sealed class SettingsValidator(IServiceProvider services, IServiceCollection registrations, SettingsProvider provider)
{
    /// <summary>Each key that is tried alone costs one binding.</summary>
    private const int MaxSuspects = 20;

    /// <summary>What each of the options has read at its latest success.</summary>
    private readonly ConcurrentDictionary<OptionsId, IReadOnlySet<string>> readPaths = [];

    private List<OptionsId> AllOptions => field ??= FindAllOptions();

    /// <param name="values">All settings of the cluster.</param>
    public DryRun BindAll(SettingValues values)
    {
        var own = provider.SelectOwnSections(values);
        return new(own, AllOptions.ConvertAll(BindWithRetry));

        // One exception in a setup must neither fail a start nor undo a change.
        Binding BindWithRetry(OptionsId options) => Bind(options, own) is { Failure: null } valid ? valid : Bind(options, own);
    }

    /// <summary>Returns the options that have failed in a dry run, and that read a key whose value differs from an earlier one.</summary>
    /// <param name="before">All settings of the cluster.</param>
    public IEnumerable<InvalidOptions> FindInvalid(SettingValues before, DryRun after)
    {
        var own = provider.SelectOwnSections(before);
        return after.Bindings.Select(binding => FindInvalid(own, after.Values, binding)).OfType<InvalidOptions>();
    }

    /// <summary>Returns options that a command would make invalid; null if there are none.</summary>
    public InvalidOptions? FindProblem(SettingsState state, SettingsCommand command) =>
        FindProblem(state.Values, SettingsStateMachine.Instance.Apply(state, command, context: default).State.Values);

    /// <summary>Returns options that a change makes invalid; null if there are none, or if they are invalid without it too.</summary>
    public InvalidOptions? FindProblem(SettingValues before, SettingValues after)
    {
        if (SettingsState.FindChangedKeys(before, after) is []) return null;

        var (first, second) = (BindAll(before), BindAll(after));
        return second.Bindings
            .Where((binding, index) => IsWorse(first.Bindings[index].Failure, binding.Failure))
            .Select(binding => FindInvalid(first.Values, second.Values, binding))
            .FirstOrDefault(found => found is not null);

        // Options that lack required values may need several changes to become valid. But each value must be readable.
        static bool IsWorse(Exception? before, Exception? after) =>
            before is null || (before is OptionsValidationException && after is not OptionsValidationException);
    }

    /// <returns>Null if the services of the setup cannot be created. No setting has caused that.</returns>
    [UnconditionalSuppressMessage("Trimming", "IL2071", Justification = "AddOptions keeps the constructor of each type of options")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Options are classes, which share their native code")]
    private static IOptionsCreator? FindCreator(AsyncServiceScope scope, Type options)
    {
        try
        {
            return (IOptionsCreator)scope.ServiceProvider.GetRequiredService(typeof(OptionsCreator<>).MakeGenericType(options));
        }
        catch (Exception)
        {
            return null;        // the application gets the exception when it uses the options
        }
    }

    /// <remarks>A synchronous disposal throws for a service that is only <see cref="IAsyncDisposable"/>. Nothing needs its end.</remarks>
    private static IDisposable DisposeLater(AsyncServiceScope scope) => Disposable.Create(() => _ = scope.DisposeAsync().AsTask());

    private InvalidOptions? FindInvalid(SettingValues before, SettingValues after, Binding binding)
    {
        if (binding.Failure is not { } failure) return null;

        var suspects = SettingsState.FindChangedKeys(before, after).FindAll(binding.Reads);
        if (suspects is []) return null;

        // Some setups work only within a request. Then no value is to blame.
        var neverWorks = !binding.AreAllPathsKnown && failure is not OptionsValidationException
            && Bind(binding.Id, before).Failure?.Message == failure.Message;
        if (neverWorks) return null;

        var cause = suspects is [_] ? null : suspects.Take(MaxSuspects).FirstOrDefault(IsValidWithout);
        return new($"{binding.Id}", cause ?? suspects[0], failure);

        bool IsValidWithout(string key) =>
            Bind(binding.Id, SettingsState.Overwrite(after, [new(key, before.GetValueOrDefault(key))])).Failure is null;
    }

    private Binding Bind(OptionsId options, SettingValues values)
    {
        // Scoped services, such as snapshots of other options, must not keep the values of an earlier attempt.
        var scope = services.CreateAsyncScope();
        using var disposal = DisposeLater(scope);
        var creator = FindCreator(scope, options.Type);
        var paths = new System.Collections.Generic.HashSet<string>(SettingsKeys.Comparer);
        try
        {
            using var pin = provider.PinForDryRun(values, paths);
            var instance = creator?.Create(options.Name);
            return new(options, instance, Failure: null, readPaths[options] = paths, AreAllPathsKnown: true);
        }
        catch (Exception failure)
        {
            var known = readPaths.GetValueOrDefault(options);
            if (known is not null) paths.UnionWith(known);
            return new(options, Instance: null, failure, paths, AreAllPathsKnown: known is not null);
        }
    }

    private List<OptionsId> FindAllOptions()
    {
        var scope = services.CreateAsyncScope();
        using var disposal = DisposeLater(scope);
        var types = registrations.Select(registration => registration.ServiceType)
            .Where(type => type.IsConstructedGenericType && type.GetGenericTypeDefinition() == typeof(IOptionsChangeTokenSource<>))
            .Select(source => source.GenericTypeArguments[0])
            .Distinct();
        return [.. types.SelectMany(type => FindCreator(scope, type)?.BoundNames ?? [], (type, name) => new OptionsId(type, name))];
    }
}
