using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;

namespace RxRaft;

/// <summary>What a limited amount of work can learn about a result of any size.</summary>
/// <remarks>
/// Its digest has the numbers, texts and flags near the root, and the lengths of the collections there. It has no names, enums and default
/// values, because a sound release may rename, renumber and add those.
/// </remarks>
internal ref struct ResultOutline(int level)
{
    /// <summary>A larger result has more items and deep objects than this.</summary>
    private const int MaxParts = 32;

    /// <summary>So many characters or bytes count as one part.</summary>
    private const int PartLength = 128;

    /// <summary>All longer collections count as equally long.</summary>
    private const int MaxCount = 256;

    private const int MaxDepth = 3;

    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, (ValueMember Member, FeatureLevelAttribute Levels)[]> Members = new();

    private int parts;

    public ulong Digest { get; private set; }

    /// <summary>Whether it is cheap to serialize the result. That does not depend on the order of its items.</summary>
    public readonly bool IsSmall => parts <= MaxParts;

    public static ResultOutline Of(object? result, int level)
    {
        var outline = new ResultOutline(level);
        outline.Visit(result, depth: 0);
        return outline;
    }

    private static (ValueMember, FeatureLevelAttribute)[] FindMembers(Type type) =>
        [.. ValueShape.For(type).Members.Select(member => (member, FindLevels(type, member.Name) ?? FeatureLevelAttribute.Always))];

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
    private static FeatureLevelAttribute? FindLevels(Type? type, string name)
    {
        if (type is null) return null;

        var parameters = type.GetConstructors(Declared).SelectMany(constructor => constructor.GetParameters())
            .Where(parameter => name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
            .Select(parameter => parameter.GetCustomAttribute<FeatureLevelAttribute>());
        var members = type.GetFields(Declared).Concat<MemberInfo>(type.GetProperties(Declared))
            .Where(member => member.Name == name)
            .Select(member => member.GetCustomAttribute<FeatureLevelAttribute>());
        return parameters.Concat(members).FirstOrDefault(levels => levels is not null) ?? FindLevels(type.BaseType, name);
    }

    /// <param name="depth">Above <see cref="MaxDepth"/> in an item, so that the digest does not depend on the order of the items.</param>
    private void Visit(object? value, int depth)
    {
        var isInDigest = depth <= MaxDepth;
        if (value is null or Enum || (!isInDigest && !IsSmall)) return;

        (value, var shape) = ValueShape.Of(value);
        if (shape.GetScalarDigest is { } getDigest && value is not ITable)
        {
            var length = GetLength(value);
            parts += length / PartLength;
            if (isInDigest) Add(length > MaxParts * PartLength ? (ulong)length : GetScalarDigest(value, getDigest));
            return;
        }

        if (depth > 2 * MaxDepth) parts++;
        foreach (var (member, levels) in Members.GetOrAdd(value.GetType(), FindMembers))
            if (levels.Added <= level && level < levels.Removed) Visit(member.Read(value), depth + 1);
        if ((value as ITable ?? shape.GetItems?.Invoke(value)) is not { } items) return;

        if (isInDigest) Add((ulong)Count(items));
        VisitItems(items, Math.Max(depth, MaxDepth) + 1);
    }

    /// <remarks>The class must not count: a snapshot reads a lazy query back as a list.</remarks>
    private static int Count(IEnumerable items) =>
        Math.Min(MaxCount, (items as ICollection)?.Count ?? (items as ITable)?.Rows.Count ?? items.Cast<object>().Take(MaxCount).Count());

    private void VisitItems(IEnumerable items, int depth)
    {
        foreach (var item in items)
        {
            if (++parts > MaxParts) return;

            Visit(item, depth);
        }
    }

    private static int GetLength(object scalar) => scalar switch
    {
        string text => text.Length,
        ICollection bytes => bytes.Count,
        ReadOnlyMemory<byte> bytes => bytes.Length,
        Memory<byte> bytes => bytes.Length,
        _ => 0,
    };

    private static ulong GetScalarDigest(object scalar, Func<object, ulong> getDigest) =>
        scalar is "" or 0m ? 0 : getDigest(ScalarDigests.Normalize(scalar));

    private void Add(ulong part)
    {
        if (part != 0) Digest = ValueDigest.AddItem(Digest, part, isOrdered: false);
    }
}
