using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;

namespace RxRaft;

/// <summary>An index with what its declaration says, and the form of its entries. Thread-safe.</summary>
/// <remarks>
/// An entry has no value. Its key is the value of the index, a 0, the key of the row, and the length of that key (4 bytes).
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
internal sealed class DeclaredIndex
{
    private const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, DeclaredIndex[]> ByRow = new();

    private DeclaredIndex(MemberInfo member)
    {
        Source = $"{member.DeclaringType!.GetPlainName()}.{member.Name}";
        var definition = Read(member);
        Definition = definition is not null && definition == Read(member) ? definition : throw Refuse(definition is null
            ? $"{Source} is null: declare it as a static readonly field, before each static member that adds rows to a table"
            : $"{Source} is another index each time: declare it as a static readonly field");
        StoredName = member.GetCustomAttribute<StoredNameAttribute>()?.Name ?? member.Name;
        Levels = ContractReader.GetLevels(member);
        try
        {
            Encoding = KeyEncoding.For(Definition.ValueType);
        }
        catch (NotSupportedException failure)
        {
            throw Refuse($"{Source} cannot be an index: {failure.Message}");
        }
    }

    public ITableIndex Definition { get; }

    /// <summary>Its name in the program, such as <c>Order.ByCustomer</c>.</summary>
    public string Source { get; }

    public string StoredName { get; }

    /// <summary>The levels at which it may refuse a row. Its entries exist at all levels.</summary>
    public FeatureLevelAttribute Levels { get; }

    public KeyEncoding Encoding { get; }

    /// <summary>Returns the indexes of a type of rows, ordered by name.</summary>
    /// <exception cref="NotSupportedException">One is declared wrongly.</exception>
    public static DeclaredIndex[] FindAll(Type row) => ByRow.GetOrAdd(row, static row =>
    [
        .. FindDeclarations(row).Where(found => found.Row == row).Select(found => new DeclaredIndex(found.Member))
            .OrderBy(index => index.StoredName, StringComparer.Ordinal),
    ]);

    /// <summary>Returns one text for each index that another type declares for the rows of a state. No table would have it.</summary>
    public static IEnumerable<string> FindMisplaced(Type state, IEnumerable<Type> owners) =>
        from owner in owners
        from found in FindDeclarations(owner)
        where found.Row != owner && DeclaredPart.FindPossibleTypes(state).Contains(found.Row)
        select $"the index {owner.GetPlainName()}.{found.Member.Name} belongs to no table: move it into {found.Row.GetPlainName()}";

    /// <summary>Returns the least key above all keys of a table, and all entries of an index, that have a value.</summary>
    public static byte[] GetUpperBound(byte[] value) => [.. value, 1];

    public static byte[] CreateEntry(ReadOnlySpan<byte> value, ReadOnlySpan<byte> rowKey)
    {
        byte[] entry = [.. value, 0, .. rowKey, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(entry.AsSpan(^sizeof(int)), rowKey.Length);
        return entry;
    }

    public static ReadOnlySpan<byte> GetRowKey(ReadOnlySpan<byte> entry) =>
        entry[..^sizeof(int)][^BinaryPrimitives.ReadInt32LittleEndian(entry[^sizeof(int)..])..];

    /// <summary>Returns the encoded values of a row, sorted, and each once.</summary>
    public List<byte[]> GetValues(object? row)
    {
        using var culture = InvariantScope.Enter();
        List<byte[]> values = [];
        foreach (var value in Definition.GetValues(row) ?? System.Array.Empty<object>())
            if (value is not null) values.Add(Encoding.Encode(value));
        return values.Count < 2 ? values : [.. new SortedSet<byte[]>(values, ByteOrder.Instance)];
    }

    /// <summary>Like <see cref="GetValues"/>, for a row that may be older than the index. It has none if the function throws.</summary>
    public List<byte[]> GetValuesIfAny(object? row)
    {
        try
        {
            return GetValues(row);
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return [];
        }
    }

    private static IEnumerable<(MemberInfo Member, Type Row)> FindDeclarations(Type owner)
    {
        var fields = owner.GetFields(Static).Where(field => !field.Name.StartsWith('<'));      // not those of properties
        return fields.Select(field => ((MemberInfo)field, field.FieldType))
            .Concat(owner.GetProperties(Static).Select(property => ((MemberInfo)property, property.PropertyType)))
            .Where(member => ValueShape.IsOneOf(member.Item2, typeof(TableIndex<,>)))
            .Select(member => (member.Item1, member.Item2.GenericTypeArguments[0]));
    }

    private static ITableIndex? Read(MemberInfo member) =>
        (ITableIndex?)(member is FieldInfo field ? field.GetValue(null) : ((PropertyInfo)member).GetValue(null));

    private static NotSupportedException Refuse(string problem) => LoggableMessages.Mark(new NotSupportedException(problem));
}

/// <summary>The order of the keys in a <see cref="PageTree"/>.</summary>
internal sealed class ByteOrder : IComparer<byte[]>
{
    public static readonly ByteOrder Instance = new();

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);
}
