using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>Options of this process for which the current settings are invalid.</summary>
/// <param name="Options">Their type, and their name if they have one.</param>
/// <param name="Key">The setting that has made them invalid.</param>
/// <param name="HasEarlierValues">False if no earlier values are valid either. Reading the options then throws.</param>
internal sealed record InvalidOptions(string Options, string Key, bool HasEarlierValues, Exception Failure);

/// <summary>Tries settings on all options of this process that follow the configuration. Thread-safe.</summary>
/// <param name="registrations">Those of <paramref name="services"/>, which cannot list its types.</param>
internal sealed class SettingsValidator(IServiceProvider services, IServiceCollection registrations, SettingsProvider provider)
{
    /// <summary>Each key that is tried alone costs one binding.</summary>
    private const int MaxSuspects = 20;

    /// <summary>The top sections that each of the options has read so far. A change elsewhere cannot make them invalid.</summary>
    private readonly ConcurrentDictionary<(Type Type, string Name), IReadOnlySet<string>> readSections = [];

    /// <summary>Says which key of a command makes options invalid; null if none does.</summary>
    public string? FindProblem(SettingsState state, SettingsCommand command)
    {
        var before = SelectValues(state);
        var after = SelectValues(SettingsStateMachine.Instance.Apply(state, command, context: default).State);
        var keys = SettingsState.FindChangedKeys(before, after);
        foreach (var options in FindAffectedOptions(keys))
        {
            var proposed = Bind(options, after);
            if (proposed.Failure is null) continue;

            // Options that lack a required value may need several changes to become valid. But each value must be readable.
            var current = Bind(options, before);
            var becomesUnreadable = proposed.Failure is not OptionsValidationException && current.Failure is OptionsValidationException;
            var valid = current.Failure is null || becomesUnreadable
                ? before
                : provider.BindLastValid(provider.Select(state), current.ReadSections, options.Create)?.Valid;
            if (valid is null) continue;

            // Options that are invalid already must not refuse a change of another key, nor a part of their correction.
            var changed = SettingsState.Overwrite(valid, keys.Select(key => new Setting(key, after.GetValueOrDefault(key))));
            if ((valid == before ? proposed : Bind(options, changed)).Failure is not { } failure) continue;

            var key = FindCause(options, valid, changed, proposed.ReadSections) ?? keys[0];
            return $"'{key}' would be invalid for {options}, so nothing was changed: {failure.Message}";
        }

        return null;
    }

    /// <summary>Returns the options for which the published settings are invalid.</summary>
    /// <param name="changedKeys">Since the last call; at first, all keys.</param>
    /// <param name="earlier">The result of the last call.</param>
    public List<InvalidOptions> FindInvalidOptions(List<string> changedKeys, IReadOnlyList<InvalidOptions> earlier)
    {
        var (state, found) = (provider.Current!, new List<InvalidOptions>());
        foreach (var options in FindAffectedOptions([.. changedKeys, .. earlier.Select(invalid => invalid.Key)]))
        {
            var latest = Bind(options, state.Values);
            if (latest.Failure is not { } failure) continue;

            var last = provider.BindLastValid(state, latest.ReadSections, options.Create);
            var key = FindCause(options, last?.Valid ?? SettingsState.Empty.Values, last?.Invalid ?? state.Values, latest.ReadSections);

            // Without such a key, the fault lies in the local configuration, and the application may never use these options.
            if (key is not null) found.Add(new($"{options}", key, HasEarlierValues: last is not null, failure));
        }

        return found;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2071", Justification = "AddOptions keeps the constructor of each type of options")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Options are classes, which share their native code")]
    private static Type GetFactoryType(Type options) => typeof(IOptionsFactory<>).MakeGenericType(options);

    private Binding Bind(BoundOptions options, SettingValues values)
    {
        var binding = provider.Bind(values, options.Create);

        // A binding that fails may not have come to all its sections. So until one succeeds, the options are tried at each change.
        var key = (options.Type, options.Name);
        if (binding.Failure is null || readSections.ContainsKey(key))
            readSections.AddOrUpdate(key, binding.ReadSections, (_, known) => Extend(known));
        return binding;

        IReadOnlySet<string> Extend(IReadOnlySet<string> known) => known.Concat(binding.ReadSections).ToHashSet(SettingsKeys.Comparer);
    }

    /// <remarks>Selecting the history would walk through all of it.</remarks>
    private SettingValues SelectValues(SettingsState state) => provider.Select(state with { History = [] }).Values;

    /// <summary>Returns the changed key without which the values would be valid, or else the first that the options may read.</summary>
    private string? FindCause(BoundOptions options, SettingValues valid, SettingValues invalid, IReadOnlySet<string> sections)
    {
        var suspects = SettingsState.FindChangedKeys(valid, invalid).FindAll(key => sections.Contains(SettingsKeys.GetTopSection(key)));
        return suspects is [var only] ? only : suspects.Take(MaxSuspects).FirstOrDefault(IsValidWithout) ?? suspects.FirstOrDefault();

        bool IsValidWithout(string key) =>
            provider.Bind(SettingsState.Overwrite(invalid, [new(key, valid.GetValueOrDefault(key))]), options.Create).Failure is null;
    }

    private IEnumerable<BoundOptions> FindAffectedOptions(List<string> changedKeys)
    {
        if (changedKeys is []) yield break;

        var sections = changedKeys.ConvertAll(SettingsKeys.GetTopSection);
        var types = registrations.Select(registration => registration.ServiceType)
            .Where(type => type.IsConstructedGenericType && type.GetGenericTypeDefinition() == typeof(IOptionsChangeTokenSource<>))
            .Select(source => source.GenericTypeArguments[0])
            .Distinct();
        using var scope = services.CreateScope();       // the setup of options may need scoped services
        foreach (var type in types)
        {
            if (FindFactory(scope.ServiceProvider, type) is not { } factory) continue;

            foreach (var name in factory.BoundNames.Where(name => readSections.GetValueOrDefault((type, name))?.Overlaps(sections) ?? true))
                yield return new(type, name, () => CreateInOwnScope(type, name));
        }
    }

    /// <remarks>Scoped services, such as snapshots of other options, must not keep the values of an earlier validation.</remarks>
    private object CreateInOwnScope(Type type, string name)
    {
        using var scope = services.CreateScope();
        return ((ISettingsOptionsFactory)scope.ServiceProvider.GetRequiredService(GetFactoryType(type))).CreateFromVisibleValues(name);
    }

    /// <returns>Null if the application has a factory of its own for the type, or the services of its setup cannot be created.</returns>
    private static ISettingsOptionsFactory? FindFactory(IServiceProvider scope, Type type)
    {
        try
        {
            return scope.GetService(GetFactoryType(type)) as ISettingsOptionsFactory;
        }
        catch (Exception)
        {
            return null;        // no setting has caused that, and the application gets the exception when it uses the options
        }
    }

    private sealed record BoundOptions(Type Type, string Name, Func<object> Create)
    {
        public override string ToString() => Name == Options.DefaultName ? Type.Name : $"{Type.Name} '{Name}'";
    }
}
