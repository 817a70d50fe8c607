using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Creates the options of one type, for code that does not know that type.</summary>
internal interface ISettingsOptionsFactory
{
    /// <summary>The names of the options that follow the configuration.</summary>
    IEnumerable<string> BoundNames { get; }

    /// <summary>Creates options from the values that the calling thread sees. Throws if they are invalid.</summary>
    object CreateFromVisibleValues(string name);
}

/// <summary>The usual factory of options. It binds them from whole changes, and from the last valid one if the latest is invalid.</summary>
internal sealed class SettingsOptionsFactory<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    SettingsProvider settings, IEnumerable<IConfigureOptions<T>> setups, IEnumerable<IPostConfigureOptions<T>> postSetups,
    IEnumerable<IValidateOptions<T>> validations, IEnumerable<IOptionsChangeTokenSource<T>> sources)
    : IOptionsFactory<T>, ISettingsOptionsFactory
    where T : class
{
    private readonly OptionsFactory<T> factory = new(setups, postSetups, validations);

    public IEnumerable<string> BoundNames => sources.Select(source => source.Name ?? Options.DefaultName).Distinct();

    public object CreateFromVisibleValues(string name) => factory.Create(name);

    public T Create(string name)
    {
        // The setup of other options is reading these. Both are valid or invalid together.
        if (settings.IsBinding) return factory.Create(name);

        var state = settings.Current ?? SettingsState.Empty;
        var create = () => CreateFromVisibleValues(name);
        var latest = settings.Bind(state.Values, create);
        var options = latest.Options
            ?? (BoundNames.Contains(name) ? settings.BindLastValid(state, latest.ReadSections, create)?.Options : null);
        if (options is null) ExceptionDispatchInfo.Throw(latest.Failure!);
        return (T)options;
    }
}
