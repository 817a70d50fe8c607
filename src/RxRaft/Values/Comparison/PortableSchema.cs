using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;

namespace RxRaft;

/// <summary>The declarations of one release, by which another one computes the same digest for the same data. Not thread-safe.</summary>
/// <remarks>
/// A member counts under its serialized name, and only if that release declared it. The name of a type counts only if it is a case of a
/// union. So the changes that need no conversion of the data leave the digest as it was.
/// </remarks>
/// <param name="declarations">From <see cref="ListDeclarations"/>, of this release or another one.</param>
internal sealed class PortableSchema(IReadOnlyList<int> declarations)
{
    private static readonly ulong EmptyText = StableHash.Compute("");
    private static readonly ulong EmptyCollection = StableHash.Add(0, 0);
    private static readonly ConcurrentDictionary<(Type, Type), IReadOnlyList<int>> Lists = new();

    private readonly System.Collections.Generic.HashSet<int> known = [.. declarations];
    private readonly Dictionary<ValueShape, ValueShape> shapes = [];

    /// <summary>Returns the hashes of all names on which the digest of a state depends. A name can occur several times.</summary>
    /// <param name="state">The declared type of the state.</param>
    /// <param name="compared">The type of the value that <c>GetComparedValue</c> selects from it.</param>
    public static IReadOnlyList<int> ListDeclarations(Type state, Type compared) => Lists.GetOrAdd((state, compared), _ =>
    {
        var isWhole = compared.IsAssignableTo(state);
        var root = isWhole ? "the whole state" : $"selection {compared}";
        var types = SchemaDigest.FindTypes(isWhole ? state : compared);
        var contents = ListContents(place: "", isWhole ? state : compared);
        var names = types.Where(type => !ValueShape.IsLibraryType(type)).SelectMany(ListNames);
        string[] all = [TextFormat.Invariant($"version {SchemaDigest.Version}"), root, .. contents, .. names];
        return all.Select(Hash).Order().ToValueList();
    });

    /// <summary>Whether a release has kept all declarations of another one. Otherwise it may have dropped data on purpose.</summary>
    public static bool Includes(IReadOnlyList<int> current, IReadOnlyList<int> other)
    {
        var counts = current.CountBy(hash => hash).ToDictionary();
        return other.CountBy(hash => hash).All(needed => counts.GetValueOrDefault(needed.Key) >= needed.Value);
    }

    /// <summary>Adds a member to the digest of an object, in any order.</summary>
    /// <remarks>A member without a value adds nothing, because a new one may have the name of an old member of another type.</remarks>
    public static ulong AddMember(ulong digest, ValueMember member, ulong value) =>
        value == 0 || value == ValueDigest.NullDigest || value == EmptyText || value == EmptyCollection || value == member.DefaultDigest
            ? digest
            : digest + StableHash.Add((ulong)member.NameHash, value);

    public static int Hash(string name) => (int)StableHash.Compute(name);

    /// <summary>Returns what counts of the values of a type.</summary>
    public ValueShape Restrict(Type type, ValueShape shape)
    {
        if (shapes.TryGetValue(shape, out var restricted)) return restricted;

        // Another version of .NET may rename the private fields of its structs, so these keep counting by their position.
        var isLibraryStruct = ValueShape.IsLibraryType(type) && shape.GetItems is null;
        var isCase = IsDerived(type) && known.Contains(Hash(NameCase(type)));
        return shapes[shape] = isLibraryStruct ? shape : shape.WithNamedMembers(member => known.Contains(member.NameHash), isCase);
    }

    private static IEnumerable<string> ListNames(Type type) => type.IsEnum
        ? SchemaDigest.DescribeEnum(type)
        : ValueShape.For(type).Members.SelectMany(member => ListContents(member.SerializedName, member.Type).Append(member.SerializedName))
            .Concat(DeclaredPart.FindDerivedTypes(type, type.Assembly).Select(NameCase));

    /// <summary>Ties types and members to the member that holds them, so that a new one elsewhere does not hide their removal.</summary>
    private static IEnumerable<string> ListContents(string place, Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsArray) return ListContents(place, type.GetElementType()!).Append($"{place}: an array");

        return ValueShape.IsLibraryType(type)
            ? type.GenericTypeArguments.SelectMany(item => ListContents(place, item)).Append($"{place}: {type.Name}")
            : ValueShape.For(type).Members.Select(member => $"{place}.{member.SerializedName}");
    }

    /// <summary>A plain type may have the same name as a case of a union.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
    private static bool IsDerived(Type type) =>
        type.GetInterfaces().Append(type.BaseType ?? typeof(object)).Any(parent => !ValueShape.IsLibraryType(parent));

    private static string NameCase(Type type) => $"case {type.Name}";
}
