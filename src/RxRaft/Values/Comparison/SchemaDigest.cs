using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Computes a digest of the declarations of a type and of all types that it can contain. Thread-safe.</summary>
/// <remarks>
/// A release that adds or renames a member has different value digests for the same data. Its schema digest differs too, so nodes with
/// different C# types compare only their <see cref="StoredData"/>.
/// </remarks>
internal static class SchemaDigest
{
    /// <summary>The version of the rules of <see cref="ValueDigest"/>.</summary>
    private const ulong Version = 2;

    private static readonly ConcurrentDictionary<Type, ulong> Digests = new();

    public static ulong Compute(Type type) => Digests.GetOrAdd(
        type, static root => DeclaredPart.FindPossibleTypes(root).Select(ComputeForDeclaration).Order().Aggregate(Version, StableHash.Add));

    /// <summary>Returns the name and the number of each value.</summary>
    private static IEnumerable<string> DescribeEnum(Type type) => Enum.GetValuesAsUnderlyingType(type).Cast<object>()
        .Select(number => TextFormat.Invariant($"{Enum.GetName(type, number)}={number}"));

    private static ulong ComputeForDeclaration(Type type) => StableHash.Compute(type.Name + string.Concat(type.IsEnum
        ? DescribeEnum(type).Select(value => $" {value}")
        : ValueShape.For(type).Members.Select(member => $" {member.Name}:{member.Type.Name}")));
}
