using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>Proves that two immutable values are the same, field by field. False only means that there is no proof. Thread-safe.</summary>
/// <remarks>
/// It never calls <c>Equals</c>, which may look only at an id. Even .NET treats 1.0m and 1.00m as equal, although their JSON differs.
/// </remarks>
internal static class SameValue
{
    /// <summary>Also ends a cycle.</summary>
    private const int MaxDepth = 32;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]?> Fields = new();

    public static bool IsProven<T>(T first, T second) =>
        (!RuntimeHelpers.IsReferenceOrContainsReferences<T>() && GetBytes(ref first).SequenceEqual(GetBytes(ref second)))
        || IsProven(first, second, MaxDepth);

    /// <summary>Compares two states. Classes, also within a struct, are compared by reference, because they may be large.</summary>
    public static bool IsSameState<T>(T? first, T? second) =>
        RuntimeHelpers.Equals(first, second) || (first is ValueType one && second is ValueType other && IsSameStruct(one, other));

    /// <returns>Null if the fields that reflection shows may not be the whole value.</returns>
    public static FieldInfo[]? FindFields(Type type) => Fields.GetOrAdd(type, ReadFields);

    /// <remarks>Its bits alone do not tell, because the padding between its fields may differ.</remarks>
    private static bool IsSameStruct(ValueType first, ValueType second) =>
        first.GetType() == second.GetType() && FindFields(first.GetType()) is { } fields
        && System.Array.TrueForAll(fields, field => IsSameState(field.GetValue(first), field.GetValue(second)));

    private static bool IsProven(object? first, object? second, int depth)
    {
        if (RuntimeHelpers.Equals(first, second)) return true;      // the same object, or structs with the same bits
        if (first is null || first.GetType() != second?.GetType() || depth == 0) return false;

        return first switch
        {
            ITable table => table.Rows == ((ITable)second).Rows,
            string text => text == (string)second,
            byte[] bytes => bytes.AsSpan().SequenceEqual((byte[])second),
            System.Array items => HaveSameItems(items, (System.Array)second, depth - 1),
            _ => HaveSameFields(first, second, depth - 1),
        };
    }

    private static bool HaveSameItems(System.Array first, System.Array second, int depth)
    {
        if (!first.GetType().IsSZArray || first.Length != second.Length) return false;

        for (var i = 0; i < first.Length; i++)
            if (!IsProven(first.GetValue(i), second.GetValue(i), depth)) return false;
        return true;
    }

    private static bool HaveSameFields(object first, object second, int depth)
    {
        if (FindFields(first.GetType()) is not { } fields) return false;

        foreach (var field in fields)
            if (!IsProven(field.GetValue(first), field.GetValue(second), depth)) return false;
        return true;
    }

    private static FieldInfo[]? ReadFields(Type type)
    {
        var isBuffer = type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute));
        return type.IsPrimitive || type.IsEnum || isBuffer || type.IsAssignableTo(typeof(Delegate)) || !IsKept(type)
            ? null
            : DataMember.GetFields(type);
    }

    private static bool IsKept(Type? type) => type is null || (KeptTypes.Contains(type) && IsKept(type.BaseType));

    private static ReadOnlySpan<byte> GetBytes<T>(ref T value) =>
        MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<T, byte>(ref value), Unsafe.SizeOf<T>());
}
