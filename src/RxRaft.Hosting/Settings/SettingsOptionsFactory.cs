using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>The usual factory of options, within <see cref="SettingsProvider.Bind"/>.</summary>
internal sealed class SettingsOptionsFactory<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    SettingsProvider settings, IEnumerable<IConfigureOptions<T>> setups, IEnumerable<IPostConfigureOptions<T>> postSetups,
    IEnumerable<IValidateOptions<T>> validations, IEnumerable<IOptionsChangeTokenSource<T>> sources) : IOptionsFactory<T>
    where T : class
{
    private readonly OptionsFactory<T> factory = new(setups, postSetups, validations);

    public T Create(string name) =>
        settings.Bind(name, isFromConfiguration: sources.Any(source => (source.Name ?? Options.DefaultName) == name),
            () => factory.Create(name));
}
