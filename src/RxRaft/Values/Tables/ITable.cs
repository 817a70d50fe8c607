using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A <see cref="Table{TKey, TRow}"/> of any types. Only its enumerator tells <see cref="TableReads"/> of a read.</summary>
internal interface ITable : IEnumerable
{
    PageTree Rows { get; }

    /// <summary>A table that was made from a range, or received from a node, computes it at the first use.</summary>
    TableContent Content { get; }

    /// <summary>The memory of the pages that it has so far.</summary>
    long Bytes { get; }

    /// <summary>Whether it has rows that can contain a set or a dictionary.</summary>
    bool MayHaveHashOrder { get; }

    RowDigests Digests { get; }

    DeclaredIndex[] Indexes { get; }

    object? ReadRow(ReadOnlySpan<byte> entry);

    /// <summary>Throws unless this program can read the rows that a node has sent since an earlier version of the table.</summary>
    void RequireReadable(PageTree earlier);

    /// <summary>Returns the same rows in the format of a state machine.</summary>
    ITable InFormat(JsonSerializerOptions options);

    /// <summary>Returns a table of this type with other rows, which have the format of a state machine.</summary>
    ITable WithRows(PageTree rows, JsonSerializerOptions options);

    JsonConverter CreateConverter(TableConverters settings);
}

/// <summary>Recognizes the types of tables.</summary>
internal static class TableTypes
{
    private static readonly ConcurrentDictionary<Type, bool> Containers = new();

    public static bool IsTable(Type type) => ValueShape.IsOneOf(type, typeof(Table<,>));

    /// <summary>Returns whether a value of a type can be or contain a table.</summary>
    public static bool MayContainTable(Type type) =>
        Containers.GetOrAdd(type, static type => DeclaredPart.FindPossibleTypes(type).Any(IsTable));

    /// <summary>Returns an empty table of a type.</summary>
    /// <remarks>Its methods need no generic code at run time, and a program without tables is trimmed of all of them.</remarks>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimming.GeneratedList)]
    public static ITable CreateEmpty(Type table) => (ITable)RuntimeHelpers.GetUninitializedObject(table);
}
