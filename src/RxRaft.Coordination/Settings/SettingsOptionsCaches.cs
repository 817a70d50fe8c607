using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Threading;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>The usual monitor, except that the setup of other options gets these from the values that it is being bound from.</summary>
/// <remarks>
/// With the cache, a validation would miss a rule between two types of options, or leave its values there. And with
/// Microsoft.Extensions.Options 10, derived options would miss reloads, because the caches are emptied one after the other.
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
        : base(factory, sources, cache) =>
        (this.settings, this.factory, followsConfiguration) = (settings, factory, sources.Any());

    /// <remarks>A reload may call this while the constructor of the base class runs.</remarks>
    public override T Get(string? name) =>
        settings is not { IsBinding: true } ? base.Get(name)
        : followsConfiguration ? factory.Create(name ?? Options.DefaultName)
        : GetOutsideBinding(name);

    private T GetOutsideBinding(string? name) => SettingsProvider.RunOutsideBinding(() => base.Get(name));
}

/// <summary>The usual options that never change. They must not keep the values of a validation that happens to read them first.</summary>
internal sealed class FixedOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    IOptionsFactory<T> factory) : IOptions<T> where T : class
{
    private T? value;
    private object? gate;

    public T Value => Volatile.Read(ref value) ?? LazyInitializer.EnsureInitialized(ref value, ref gate, Create);

    private T Create() => SettingsProvider.RunOutsideBinding(() => factory.Create(Options.DefaultName));
}
