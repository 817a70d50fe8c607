using System.Collections;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;

namespace RxRaft.Hosting;

/// <summary>
/// Binds a configuration section to options, and detects mistakes that the .NET binder ignores or misinterprets.
/// </summary>
/// <remarks>The SDK's generator for binding is no alternative: it leaves a property with <c>init</c> at its default.</remarks>
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.KeptMembers)]
internal static class StrictOptionsBinder
{
    private const BindingFlags PropertyLookup = BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase;

    /// <summary>Binds the section and stores the problems in <see cref="RaftOptions.BindingProblems"/>.</summary>
    /// <exception cref="InvalidOperationException">A value has the wrong type. The message contains both.</exception>
    /// <remarks>
    /// The validator reports these problems later, together with all others. The strict mode of the .NET binder is not enough,
    /// because it stops at the first unknown name; its normal mode ignores unknown names. The options of
    /// <see cref="CommonNodeOptions.Protocol"/> have no subsection: for an operator they are options like all others.
    /// </remarks>
    public static void Bind(IConfiguration section, RaftOptions options)
    {
        options.BindingProblems = toSeq(section.GetChildren())
            .Bind(child => IsProtocolSection(child.Key) ? Seq1($"{child.Key} is not a known option: put its options one level higher")
                : FindOptionProblems(child, IsProtocolOption(child.Key) ? typeof(ProtocolOptions) : typeof(RaftOptions), child.Key))
            .Strict();

        var settings = Select(section, IsProtocolOption);
        var others = Select(section, name => !IsProtocolOption(name) && !IsProtocolSection(name) && !IsDictionary(name));
        var isStrict = options.BindingProblems.IsEmpty;
        options.Protocol = DeriveTimeouts(settings, options.Protocol);
        settings.Bind(options.Protocol, binder => binder.ErrorOnUnknownConfiguration = isStrict);
        others.Bind(options, binder => binder.ErrorOnUnknownConfiguration = isStrict);
        foreach (var peer in GetEntries(section, nameof(options.Peers))) options.Peers[peer.Key] = peer.Value!;
        foreach (var client in section.GetSection(nameof(options.Clients)).GetChildren())
            options.Clients[client.Key] = ReadPermissions(client);

        static bool IsDictionary(string name) => Is(name, nameof(RaftOptions.Peers)) || Is(name, nameof(RaftOptions.Clients));
    }

    /// <summary>Binds the section, or stores its problems in <see cref="RaftClientOptions.BindingProblems"/>.</summary>
    /// <exception cref="InvalidOperationException">A value has the wrong type. The message contains both.</exception>
    public static void Bind(IConfiguration section, RaftClientOptions options)
    {
        options.BindingProblems = FindProblems(section, typeof(RaftClientOptions), path: "");
        if (!options.BindingProblems.IsEmpty) return;

        Select(section, name => !Is(name, nameof(options.Addresses))).Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
        options.Addresses = [.. options.Addresses ?? [], .. GetEntries(section, nameof(options.Addresses)).Select(entry => entry.Value!)];
    }

    /// <remarks>In a native program, the .NET binder cannot fill a collection.</remarks>
    private static IEnumerable<IConfigurationSection> GetEntries(IConfiguration section, string collection) =>
        section.GetSection(collection).GetChildren().Where(entry => entry.Value is not null);

    private static ClientPermissions ReadPermissions(IConfigurationSection client) => new()
    {
        Read = [.. GetEntries(client, nameof(ClientPermissions.Read)).Select(entry => entry.Value!)],
        Write = [.. GetEntries(client, nameof(ClientPermissions.Write)).Select(entry => entry.Value!)],
        IsOperator = client.GetValue<bool>(nameof(ClientPermissions.IsOperator)),
    };

    private static Seq<string> FindClientProblems(IConfigurationSection clients, string path) => clients.Value is { Length: > 0 }
        ? Seq1($"{path} is '{clients.Value}': it must have a section for each client, as in {path}:billing:Write:0")
        : toSeq(clients.GetChildren()).Bind(client => client.Value is { Length: > 0 }
            ? Seq1($"{path}:{client.Key} is '{client.Value}': it must be a section with Read, Write or IsOperator")
            : FindProblems(client, typeof(ClientPermissions), $"{path}:{client.Key}:"));

    private static bool Is(string name, string option) => name.Equals(option, StringComparison.OrdinalIgnoreCase);

    private static bool IsProtocolSection(string name) => Is(name, nameof(RaftOptions.Protocol));

    private static bool IsProtocolOption(string name) => typeof(ProtocolOptions).GetProperty(name, PropertyLookup) is { CanWrite: true };

    /// <summary>Returns a section with the same path, for error messages, but with only some of the children.</summary>
    private static IConfiguration Select(IConfiguration section, Func<string, bool> isSelected)
    {
        var values = section.GetChildren().Where(child => isSelected(child.Key))
            .SelectMany(child => child.AsEnumerable()).Where(entry => entry.Value is not null);
        var root = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        return section is IConfigurationSection named ? root.GetSection(named.Path) : root;
    }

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

    /// <summary>Finds unknown names, and durations without colons, which the .NET binder reads as days.</summary>
    /// <param name="type">Type of the options to which the section is bound.</param>
    /// <param name="path">Path of the section with a colon at its end.</param>
    private static Seq<string> FindProblems(IConfiguration section, Type type, string path) =>
        toSeq(section.GetChildren()).Bind(child =>
            !typeof(IDictionary).IsAssignableFrom(type) ? FindOptionProblems(child, type, $"{path}{child.Key}")
            : FindSingleValueProblems(child, $"{path}{child.Key}")).Strict();

    private static Seq<string> FindOptionProblems(IConfigurationSection child, Type type, string path)
    {
        if (type.GetProperty(child.Key, PropertyLookup) is not { } option) return Seq1($"{path} is not a known option");
        if (option.PropertyType == typeof(X509Certificate2) || option.PropertyType == typeof(X509Certificate2Collection))
            return Seq1($"{path} can be set only in code: use CertificatePath, PrivateKeyPath and CertificateAuthorityPath");
        if (option.PropertyType == typeof(IList<string>) || option.PropertyType == typeof(IReadOnlyList<string>))
            return FindListProblems(child, path);
        if (option.PropertyType == typeof(Dictionary<string, ClientPermissions>)) return FindClientProblems(child, path);
        if (option.PropertyType == typeof(Dictionary<string, string>) && child.Value is { Length: > 0 })
            return Seq1($"{path} is '{child.Value}': it must have an entry for each node, such as {path}:1");

        return (Nullable.GetUnderlyingType(option.PropertyType) ?? option.PropertyType) == typeof(TimeSpan) && IsNumberOnly(child.Value)
            ? Seq1($"{path} is '{child.Value}', which would mean days: write 150 ms as 00:00:00.150")
            : FindProblems(child, option.PropertyType, $"{path}:");
    }

    private static Seq<string> FindListProblems(IConfigurationSection list, string path) => list.Value is { Length: > 0 }
        ? Seq1($"{path} is '{list.Value}': it must be a list, with the entries {path}:0, {path}:1 and so on")
        : toSeq(list.GetChildren()).Bind(entry => FindSingleValueProblems(entry, $"{path}:{entry.Key}"));

    private static Seq<string> FindSingleValueProblems(IConfigurationSection child, string path) =>
        child.GetChildren().FirstOrDefault() is { } subsection
            ? Seq1($"{path} has subsections, such as {subsection.Key}: it must be a single value")
            : [];

    private static bool IsNumberOnly(string? value) => value is not (null or "" or "0") && value.All(char.IsAsciiDigit);
}
