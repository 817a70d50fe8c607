using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Microsoft.Extensions.Configuration;

namespace RxRaft.Hosting;

/// <summary>Binds a configuration section to options. The .NET binder gets only what <see cref="CheckedSection"/> has accepted.</summary>
/// <remarks>The SDK's generator for binding is no alternative: it leaves a property with <c>init</c> at its default.</remarks>
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.KeptMembers)]
internal static class StrictOptionsBinder
{
    /// <summary>Binds the section and stores the problems in <see cref="RaftOptions.BindingProblems"/>.</summary>
    /// <remarks>
    /// The validator reports these problems later, together with all others. The options of <see cref="CommonNodeOptions.Protocol"/> have
    /// no subsection: for an operator they are options like all others.
    /// </remarks>
    public static void Bind(IConfiguration section, RaftOptions options)
    {
        var (protocol, others) = (new CheckedSection(), new CheckedSection());
        foreach (var child in section.GetChildren())
        {
            if (Is(child.Key, nameof(options.Protocol)))
                others.Refuse($"{child.Key} is not a known option: put its options one level higher");
            else if (IsProtocolOption(child.Key))
                protocol.AddOption(child, typeof(ProtocolOptions), child.Key);
            else
                others.AddOption(child, typeof(RaftOptions), child.Key);
        }

        options.BindingProblems = others.Problems.ConcatStrict(protocol.Problems);
        var settings = protocol.Build();
        options.Protocol = DeriveTimeouts(settings, options.Protocol);
        BindStrictly(settings, options.Protocol);
        BindStrictly(others.Build(except: [nameof(options.Peers), nameof(options.Clients)]), options);

        var all = others.Build();
        foreach (var peer in GetEntries(all, nameof(options.Peers))) options.Peers[peer.Key] = peer.Value!;
        foreach (var client in all.GetSection(nameof(options.Clients)).GetChildren()) options.Clients[client.Key] = ReadPermissions(client);
    }

    /// <summary>Binds the section, or stores its problems in <see cref="RaftClientOptions.BindingProblems"/>.</summary>
    public static void Bind(IConfiguration section, RaftClientOptions options)
    {
        var values = new CheckedSection();
        foreach (var child in section.GetChildren()) values.AddOption(child, typeof(RaftClientOptions), child.Key);
        options.BindingProblems = values.Problems;
        if (!options.BindingProblems.IsEmpty) return;

        BindStrictly(values.Build(except: [nameof(options.Addresses)]), options);
        var addresses = GetEntries(values.Build(), nameof(options.Addresses)).Select(entry => entry.Value!);
        options.Addresses = [.. options.Addresses ?? [], .. addresses];
    }

    private static void BindStrictly(IConfiguration values, object options) =>
        values.Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);

    /// <remarks>In a native program, the .NET binder cannot fill a collection.</remarks>
    private static IEnumerable<IConfigurationSection> GetEntries(IConfiguration section, string collection) =>
        section.GetSection(collection).GetChildren().Where(entry => entry.Value is not null);

    private static ClientPermissions ReadPermissions(IConfigurationSection client) => new()
    {
        Read = [.. GetEntries(client, nameof(ClientPermissions.Read)).Select(entry => entry.Value!)],
        Write = [.. GetEntries(client, nameof(ClientPermissions.Write)).Select(entry => entry.Value!)],
        IsOperator = client.GetValue<bool>(nameof(ClientPermissions.IsOperator)),
    };

    private static bool Is(string name, string option) => name.Equals(option, StringComparison.OrdinalIgnoreCase);

    private static bool IsProtocolOption(string name) => CheckedSection.FindOption(typeof(ProtocolOptions), name) is not null;

    /// <summary>Derives the other timeouts from a configured minimum, except those that were set to values of their own before.</summary>
    private static ProtocolOptions DeriveTimeouts(IConfiguration section, ProtocolOptions settings)
    {
        var minimum = section.GetValue<TimeSpan>(nameof(settings.MinElectionTimeout));
        if (!IsUsable(minimum)) return settings;

        var before = IsUsable(settings.MinElectionTimeout) ? settings.WithElectionTimeout(settings.MinElectionTimeout) : settings;
        var derived = settings.WithElectionTimeout(minimum);
        if (settings.MaxElectionTimeout != before.MaxElectionTimeout)
            derived = derived with { MaxElectionTimeout = settings.MaxElectionTimeout };
        if (settings.HeartbeatInterval != before.HeartbeatInterval)
            derived = derived with { HeartbeatInterval = settings.HeartbeatInterval };
        return derived;

        // An invalid minimum must not make the other timeouts invalid, too.
        static bool IsUsable(TimeSpan timeout) => timeout is { Ticks: > 0, Days: 0 };
    }
}
