using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RxRaft.Architecture;

/// <summary>What the public API does not promise is marked as experimental.</summary>
public sealed class PublicApiTests
{
    private const string ProtocolNamespace = "RxRaft.Protocol";
    private const string DiagnosticId = "RXRAFT001";

    private static readonly Assembly[] Libraries =
        [.. Repository.ShippedAssemblies.Select(Assembly.Load)];

    private static readonly Type[] PublicTypes = [.. Libraries.SelectMany(library => library.GetExportedTypes())];

    private static IEnumerable<Type> OrdinaryTypes => PublicTypes.Where(type => type.Namespace != ProtocolNamespace);

    private static IEnumerable<string> StableLines => Repository.Files("PublicAPI.*.txt", "src")
        .SelectMany(file => file.Text.Split('\n')).Where(line => !line.Contains("[RXRAFT", StringComparison.Ordinal));

    [Fact]
    public void Every_public_type_of_the_protocol_namespace_is_experimental()
    {
        var protocolTypes = PublicTypes.Where(type => type.Namespace == ProtocolNamespace).ToList();

        Assert.Contains(typeof(Raft), protocolTypes);
        Findings.None(protocolTypes.Where(type => !IsExperimental(type)).Select(type => $"{type} needs [Experimental]"));
    }

    [Fact]
    public void Members_of_other_types_that_expose_experimental_types_are_experimental() => Findings.None(
        from type in OrdinaryTypes
        from member in GetVisibleMembers(type).Prepend(type)
        where !IsExperimental(member)
        from exposed in GetSignatureTypes(member).SelectMany(Expand).Where(IsExperimental).Take(1)
        select $"{type}.{member.Name} exposes {exposed.Name}: mark it [Experimental], or make it internal");

    /// <remarks>A project does not see that package unless it references it. Absence is <c>T?</c>.</remarks>
    [Fact]
    public void Stable_API_shows_nothing_of_LanguageExt() => Findings.None(
        from line in StableLines
        where line.Contains("LanguageExt", StringComparison.Ordinal)
        select $"{line}: use a type of .NET");

    /// <remarks>Only <c>ChangedBy</c> of a query names a type of command, and it is one of the application's.</remarks>
    [Fact]
    public void Stable_API_names_a_state_machine_by_its_state_alone() => Findings.None(
        from line in StableLines
        where line.Contains("TCommand", StringComparison.Ordinal) && !line.Contains(".ChangedBy<", StringComparison.Ordinal)
        select $"{line}: use ICommand<TState>");

    /// <remarks>A new parameter would break each caller of the constructor, and each pattern with the record.</remarks>
    [Fact]
    public void Stable_records_that_may_grow_are_not_positional()
    {
        string[] complete =
        [
            "AlarmKind", "ClusterIdentity", "CrashPoint", "FeedPosition", "LeaseId", "LogIndex", "NodeId", "Term",
            "MembershipChange.Add", "MembershipChange.AddLearner", "MembershipChange.Remove",
        ];

        Findings.None(
            from line in StableLines
            where line.Contains(".Deconstruct(", StringComparison.Ordinal)
            where !complete.Any(name => line.Contains($".{name}.Deconstruct(", StringComparison.Ordinal))
            select $"{line}: declare properties with init");
    }

    /// <summary>These projects prove that ordinary use needs nothing of the protocol, because the compiler would report it.</summary>
    [Theory]
    [InlineData("src/RxRaft.DistributedLock")]
    [InlineData("src/RxRaft.Orleans")]
    [InlineData("samples/RxRaft.Samples.FeatureFlags")]
    [InlineData("samples/RxRaft.Samples.Workers")]
    [InlineData("samples/RxRaft.Samples.Orleans")]
    [InlineData("tests/RxRaft.Documentation.Tests")]
    [InlineData(".ci")]
    public void Ordinary_use_does_not_suppress_the_diagnostic(string folder)
    {
        // These examples show the core or a storage.
        string[] exempt = ["CoreExample.cs", "ScanExample.cs", "ExtensionExample.cs", "ReportingStorage.cs"];
        var files = Repository.Files("*", folder)
            .Where(file => !exempt.Contains(file.Path.Split('/')[^1]) && !file.Path.Contains("/Walk/", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(files);
        Findings.None(files.Where(file => file.Text.Contains(DiagnosticId, StringComparison.Ordinal)).Select(file => file.Path));
    }

    /// <remarks>The fence depends on no other package of RxRaft, and its failures are those of a database.</remarks>
    [Fact]
    public void Stable_exceptions_have_one_base() => Findings.None(
        from type in OrdinaryTypes
        where type.Assembly != typeof(EntityFrameworkCore.Fence).Assembly
        where type.IsAssignableTo(typeof(Exception)) && !type.IsAssignableTo(typeof(RaftException)) && !IsExperimental(type)
        select $"{type} must derive from {nameof(RaftException)}");

    [Fact]
    public void No_stable_property_is_a_callback() => Findings.None(
        from type in OrdinaryTypes
        from property in type.GetProperties()
        where property.PropertyType.Name.Split('`')[0] == nameof(Action) && !IsExperimental(property)
        select $"{type}.{property.Name}: offer an IObservable");

    [Fact]
    public void Chain_of_registrations_needs_one_using() => Findings.None(
        from type in OrdinaryTypes
        from method in type.GetMethods()
        where method.ReturnType.IsAssignableTo(typeof(Hosting.RaftBuilder)) && method.IsDefined(typeof(ExtensionAttribute))
        where type.Namespace != "Microsoft.Extensions.DependencyInjection"
        select $"{type}.{method.Name} is in another namespace than AddRaft");

    [Fact]
    public void No_shared_setting_suppresses_the_diagnostic() => Findings.None(
        Repository.Files("Directory.Build.*", ".").Concat(Repository.Files(".editorconfig", "."))
            .Where(file => file.Text.Contains(DiagnosticId, StringComparison.Ordinal)).Select(file => file.Path));

    [Fact]
    public void Packages_for_Orleans_and_locks_see_no_internals() => Findings.None(
        from library in Libraries
        from friend in library.GetCustomAttributes<InternalsVisibleToAttribute>()
        where friend.AssemblyName is "RxRaft.Orleans" or "RxRaft.DistributedLock"
        select $"{library.GetName().Name} shows its internals to {friend.AssemblyName}: others could not write such a package");

    /// <summary>A nested type or a member cannot be used without the type around it.</summary>
    private static bool IsExperimental(MemberInfo member) =>
        member.IsDefined(typeof(ExperimentalAttribute))
        || (member.DeclaringType is { } outer && IsExperimental(outer));

    private static IEnumerable<MemberInfo> GetVisibleMembers(Type type) => type
        .GetMembers(BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static)
        .Where(member => member switch
        {
            FieldInfo field => field.IsPublic || field.IsFamily,
            PropertyInfo property => property.GetAccessors(nonPublic: true).Any(IsVisible),
            MethodInfo { Name: "<Clone>$" } or MethodInfo { IsSpecialName: true, Name: not ['o', 'p', '_', ..] } => false,
            MethodBase method => IsVisible(method),
            _ => false,
        });

    private static bool IsVisible(MethodBase method) => method.IsPublic || method.IsFamily;

    private static IEnumerable<Type> GetSignatureTypes(MemberInfo member) => member switch
    {
        Type type => type.GetInterfaces().Where(contract => contract.IsVisible).Append(type.BaseType ?? typeof(object)),
        FieldInfo field => [field.FieldType],
        PropertyInfo property => property.GetIndexParameters().Select(index => index.ParameterType).Append(property.PropertyType),
        MethodInfo method => method.GetParameters().Select(parameter => parameter.ParameterType).Append(method.ReturnType),
        MethodBase constructor => constructor.GetParameters().Select(parameter => parameter.ParameterType),
        _ => [],
    };

    /// <summary>Returns the type with its type arguments and element types.</summary>
    private static IEnumerable<Type> Expand(Type type) =>
        type.GetElementType() is { } element ? Expand(element) : type.GenericTypeArguments.SelectMany(Expand).Prepend(type);
}
