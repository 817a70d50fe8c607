using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;

namespace RxRaft.Hosting;

/// <summary>Collects the values of a configuration section that clearly fit their options, and a sentence for each other one.</summary>
/// <remarks>
/// The type of an option decides, so a new option needs no check of its own. The strict mode of the .NET binder is not enough: it stops at
/// the first mistake, and reads the duration 30 as 30 days.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.KeptMembers)]
internal sealed class CheckedSection
{
    private readonly Dictionary<string, string?> values = new(StringComparer.OrdinalIgnoreCase);

    public Seq<string> Problems { get; private set; } = [];

    public static PropertyInfo? FindOption(Type owner, string name) =>
        owner.GetProperty(name, BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase) is { CanWrite: true } option
            ? option
            : null;

    /// <summary>Returns the accepted values.</summary>
    /// <param name="except">The top sections to leave out.</param>
    public IConfiguration Build(params string[] except)
    {
        var wanted = values.Where(value => !except.Contains(value.Key.Split(':')[0], StringComparer.OrdinalIgnoreCase));
        return new ConfigurationBuilder().AddInMemoryCollection(wanted).Build();
    }

    public void Refuse(string problem) => Problems = Problems.Add(problem);

    /// <param name="owner">The type of the options that have this option.</param>
    /// <param name="path">The name of the option, with those of the options around it.</param>
    public void AddOption(IConfigurationSection section, Type owner, string path)
    {
        if (FindOption(owner, section.Key) is not { } option) Refuse($"{path} is not a known option");
        else Add(section, option.PropertyType, path);
    }

    private void Add(IConfigurationSection section, Type type, string path)
    {
        if (type == typeof(X509Certificate2) || type == typeof(X509Certificate2Collection))
            Refuse($"{path} can be set only in code: use CertificatePath, PrivateKeyPath and CertificateAuthorityPath");
        else if (type == typeof(string) || type.IsValueType)
            AddValue(section, type, path);
        else if (type == typeof(IList<string>) || type == typeof(IReadOnlyList<string>))
            AddEntries(typeof(string), $"be a list, with the entries {path}:0, {path}:1 and so on");
        else if (type == typeof(Dictionary<string, string>))
            AddEntries(typeof(string), $"have an entry for each node, such as {path}:1");
        else if (type == typeof(Dictionary<string, ClientPermissions>))
            AddEntries(typeof(ClientPermissions), $"have a section for each client, as in {path}:billing:Write:0");
        else if (type == typeof(ClientPermissions))
            AddOptions("be a section with Read, Write or IsOperator");
        else
            AddOptions($"be a section, whose options have names like {path}:NAME");

        void AddEntries(Type entryType, string rule) => AddChildren(rule, (entry, name) => Add(entry, entryType, name));

        void AddOptions(string rule) => AddChildren(rule, (option, name) => AddOption(option, type, name));

        void AddChildren(string rule, Action<IConfigurationSection, string> add)
        {
            if (section.Value is { } text && TypedText.Unwrap(text) is not "")
            {
                Refuse($"{path} is {TypedText.Quote(text)}: it must {rule}");
                return;
            }

            // A client counts as listed even if its section is empty.
            if (type == typeof(ClientPermissions)) values[path] = null;
            foreach (var child in section.GetChildren()) add(child, $"{path}:{child.Key}");
        }
    }

    private void AddValue(IConfigurationSection section, Type type, string path)
    {
        if (section.GetChildren().FirstOrDefault() is { } subsection)
        {
            Refuse($"{path} has subsections, such as {subsection.Key}: it must be a single value");
            return;
        }

        if (section.Value is not { } typed) return;

        // The validation refuses what is wrapped around this one, because a node may have its data in a directory with that very name.
        var isDataDirectory = path.Equals(nameof(RaftOptions.DataDirectory), StringComparison.OrdinalIgnoreCase);
        var text = isDataDirectory ? typed : TypedText.Unwrap(typed);
        var optional = Nullable.GetUnderlyingType(type);
        var isAbsent = optional is not null && text is "";
        var problem = isAbsent ? null : TypedText.FindProblem(text, optional ?? type);
        if (problem is null) values[path] = text;
        else Refuse($"{path} is {TypedText.Quote(text)}, {problem}");
    }
}
