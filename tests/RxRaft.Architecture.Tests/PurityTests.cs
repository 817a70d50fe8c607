using System.Collections.Generic;
using System.IO;
using System.IO.Compression;
using System.Linq;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace RxRaft.Architecture;

/// <summary>The core is a pure function over immutable values.</summary>
public sealed class PurityTests
{
    private const BindingFlags All =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Assembly Core = typeof(Raft).Assembly;

    /// <summary>
    /// The exceptions: the state machine applies thousands of entries in a row, and changes these objects in place. The last three
    /// only write and read snapshots.
    /// </summary>
    private static readonly Type[] Accumulators = System.Array.ConvertAll(
        ["ReplicatedStateBuilder`1", "ActiveSession", "KeyTable", "IndexedKeyQueue", "StoredOutcomeFormat", "CountingWriter"],
        name => Core.GetType($"RxRaft.Protocol.{name}", throwOnError: true)!);

    private static readonly Type[] AllowedTypes = [typeof(System.Threading.Tasks.Task<>), typeof(BrotliEncoder), typeof(BrotliDecoder)];

    [Fact]
    public void Core_references_only_the_framework_and_LanguageExt() => Findings.None(Core.GetReferencedAssemblies()
        .Select(reference => reference.Name!)
        .Where(name => name is not "LanguageExt.Core" && !IsFramework(name)));

    [Fact]
    public void Core_has_no_mutable_field() => Findings.None(MutableFields(Values));

    [Fact]
    public void Core_has_no_setter() => Findings.None(Setters(Values));

    [Fact]
    public void Immutable_values_hold_no_accumulator() => Findings.None(
        from type in Values
        from field in type.GetFields(All)
        where Accumulators.Contains(GetDefinition(field.FieldType))
        select $"{type.Name}.{field.Name}");

    /// <remarks>
    /// The analyzer for banned symbols finds calls. This test also finds types that are only mentioned, and lock statements.
    /// A type class of LanguageExt, as <c>Ascending</c>, must also return its results as completed tasks. Brotli needs no stream.
    /// </remarks>
    [Fact]
    public void Core_mentions_no_banned_type() => Findings.None(
        GetMentionedTypes(Core).Except(AllowedTypes.Select(type => type.FullName!)).Where(type => GetBannedNames()
            .Any(ban => type == ban || type.StartsWith(ban + ".", StringComparison.Ordinal))));

    [Fact]
    public void Every_banned_type_exists()
    {
        Assembly[] known = [typeof(object).Assembly, typeof(Console).Assembly, typeof(LanguageExt.Prelude).Assembly];
        var bans = ReadBans().Where(ban => ban.StartsWith("T:", StringComparison.Ordinal)).Select(ban => ban[2..]).ToList();

        Assert.NotEmpty(bans);
        Findings.None(bans.Where(ban => !known.Any(assembly => assembly.GetType(ban) is not null)));
    }

    [Fact]
    public void Violations_are_found()
    {
        Assert.Equal(["Mutable.Field", "Mutable.<Property>k__BackingField", "Mutable.Shared"], MutableFields([typeof(Mutable)]));
        Assert.Equal(["Mutable.Property"], Setters([typeof(Mutable), typeof(Frozen)]));
        Assert.Empty(MutableFields([typeof(Frozen)]));
        Assert.True(IsFramework("System.Runtime") && !IsFramework("System.Reactive"));
        Assert.Contains("System.IO", GetBannedNames());
        Assert.Contains("System.IO.File", GetMentionedTypes(typeof(PurityTests).Assembly));
    }

    private static IEnumerable<Type> Values => Core.GetTypes().Except(Accumulators);

    private static Type GetDefinition(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static bool IsFramework(string assembly) =>
        File.Exists(Path.Combine(Path.GetDirectoryName(typeof(object).Assembly.Location)!, assembly + ".dll"));

    /// <summary>Fields in the sources, without those that the compiler adds for lambdas.</summary>
    private static IEnumerable<string> MutableFields(IEnumerable<Type> types) =>
        from type in types.Where(type => !IsCompilerGenerated(type))
        from field in type.GetFields(All)
        where !field.IsInitOnly && !field.IsLiteral && !type.IsEnum
        select $"{type.Name}.{field.Name}";

    private static IEnumerable<string> Setters(IEnumerable<Type> types) =>
        from type in types
        from property in type.GetProperties(All)
        where property.SetMethod is { } set
              && !set.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit))
        select $"{type.Name}.{property.Name}";

    private static bool IsCompilerGenerated(Type type) =>
        type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false)
        || (type.DeclaringType is { } outer && IsCompilerGenerated(outer));

    private static List<string> GetMentionedTypes(Assembly assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly.Location));
        var metadata = file.GetMetadataReader();
        return metadata.TypeReferences
            .Select(metadata.GetTypeReference)
            .Select(type => $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}")
            .Where(type => !Regex.IsMatch(type, @"Attribute$|^System\.Diagnostics\.Debugg"))     // added by the compiler
            .ToList();
    }

    private static IEnumerable<string> GetBannedNames() =>
        ReadBans().Where(ban => ban[0] is 'T' or 'N').Select(ban => ban[2..]).Append("System.Diagnostics");

    private static IEnumerable<string> ReadBans() =>
        Repository.Read("src/RxRaft.Core/BannedSymbols.txt").Split('\n')
            .Where(line => line.Contains(';', StringComparison.Ordinal) && !line.StartsWith("//", StringComparison.Ordinal))
            .Select(line => line.Split(';')[0].Trim());

    private sealed class Mutable
    {
        internal int Field = 1;
        internal static string Shared = "";
        internal int Property { get; set; }
        internal int Sum => Field + Shared.Length + Property;
    }

    private sealed record Frozen(int Value)
    {
        internal const int Literal = 1;
        internal static readonly Func<int, int> Lambda = x => x + Literal;
        internal int Init { get; init; }
    }
}
