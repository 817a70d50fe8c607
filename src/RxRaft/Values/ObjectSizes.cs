using System.Collections;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using LanguageExt.Common;

namespace RxRaft;

/// <summary>Adds up the managed memory of all objects that a value reaches, without the padding between fields. Not thread-safe.</summary>
/// <remarks>
/// It reads only fields, so it runs no code of the application. A native program does not see the fields of
/// collections, so there it enumerates them, and estimates their nodes.
/// </remarks>
internal sealed class ObjectSizes
{
    private const int HeaderBytes = 16, LengthBytes = 8, NodeBytes = 40;

    /// <summary>Within its first bytes, a value may count an object twice. To remember objects costs more than to measure them.</summary>
    private const int UntrackedBytes = 4 << 10;

    private const int MaxIdleCapacity = 1_024;

    /// <summary>Enough for the collections of a state in nested records, and for the first levels of their trees.</summary>
    private const int MaxMembers = 256;

    private static readonly ConditionalWeakTable<Type, Layout> Layouts = [];

    private readonly Stack<(object Value, Layout Layout)> unread = new();
    private System.Collections.Generic.HashSet<object>? counted;
    private long total;

    /// <summary>Returns the bytes of a value, or the limit if it has more. The time is proportional to the returned number.</summary>
    /// <param name="value">Any value.</param>
    /// <param name="isInline">Whether it is a struct whose own bytes are a part of something else.</param>
    /// <param name="limit">In bytes.</param>
    public long Measure(object? value, bool isInline, long limit)
    {
        total = 0;
        Add(value, isInline);
        while (total < limit && unread.TryPop(out var next)) AddReferences(next.Value, next.Layout, limit);

        counted = null;
        unread.Clear();
        if (unread.Capacity > MaxIdleCapacity) unread.TrimExcess();
        return Math.Min(total, limit);
    }

    /// <summary>Like <see cref="Measure"/>, but stops at an owner and at the objects that are nearest to it.</summary>
    public long MeasureOutside(object? owner, object? value, bool isInline, long limit)
    {
        counted = new(FindMembers(owner).Take(MaxMembers), ReferenceEqualityComparer.Instance);
        return Measure(value, isInline, limit);
    }

    /// <summary>Returns the bytes of one object, without those that it refers to.</summary>
    public static long GetOwnBytes(object value) => value switch
    {
        string text => HeaderBytes + LengthBytes + (long)sizeof(char) * text.Length,
        Array array => HeaderBytes + LengthBytes + array.LongLength * GetLayout(value.GetType()).Bytes,
        ITable table => table.Bytes,
        MemberInfo => 0,
        _ => HeaderBytes + GetLayout(value.GetType()).Bytes,
    };

    /// <summary>Returns the objects that a value refers to directly, also from within its structs. Some may be null.</summary>
    public static IEnumerable<object?> GetReferences(object value)
    {
        if (value is string or MemberInfo || GetLayout(value.GetType()) is not { CanRefer: true } layout) return [];

        var parts = layout.IsEnumerated ? ReadItems(value).Select(item => (item, item is ValueType))
            : value is Array array ? array.Cast<object?>().Select(element => (element, layout.HasInlineElements))
            : layout.References.Select(reference => (reference.Field.GetValue(value), reference.IsInline));
        return parts.SelectMany(part => part is ({ } inline, true) ? GetReferences(inline).DefaultIfEmpty() : [part.Item1]);
    }

    /// <summary>Breadth first, from the owner itself. Endless if there is a cycle.</summary>
    private static IEnumerable<object> FindMembers(object? owner)
    {
        var found = new Queue<object?>([owner]);
        while (found.TryDequeue(out var member))
        {
            if (member is null or MemberInfo) continue;

            yield return member;
            var layout = GetLayout(member.GetType());
            foreach (var (field, _) in layout.References) found.Enqueue(field.GetValue(member));
            if (member is Array array && layout.CanRefer)
                foreach (var element in array.Cast<object?>().Take(MaxMembers / 8)) found.Enqueue(element);
            if (layout.IsEnumerated)
                foreach (var item in ReadItems(member).Take(MaxMembers / 8)) found.Enqueue(item);
        }
    }

    private static Layout GetLayout(Type type) => Layouts.GetValue(type, CreateLayout);

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(ImmutableArray<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(ArraySegment<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(List<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(JsonDocument))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Either<,>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Fin<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Validation<,>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Expected))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Exceptional))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(ManyErrors))]
    private static Layout CreateLayout(Type type)
    {
        if (type.GetElementType() is { } element) return new(GetSlotBytes(element), [], CanRefer(element), element.IsValueType);

        // A table knows its size. Its fields lead to the JSON options, which the process keeps anyway.
        if (TableTypes.IsTable(type)) return new(IntPtr.Size, [], CanRefer: false, HasInlineElements: false);

        if (KeptTypes.IsNative && HasHiddenItems(type))
            return new(IntPtr.Size, [], CanRefer: true, HasInlineElements: false) { IsEnumerated = true };

        var fields = DataMember.GetFields(type);
        var references = fields.Where(field => CanRefer(field.FieldType)).Select(field => (field, field.FieldType.IsValueType)).ToArray();
        return new(fields.Sum(field => GetSlotBytes(field.FieldType)), references, references.Length > 0, HasInlineElements: false);
    }

    private static bool HasHiddenItems(Type? type) => type is not null && type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable))
        && !ValueShape.IsOneOf(type, typeof(ImmutableArray<>), typeof(ArraySegment<>), typeof(List<>))
        && !ValueShape.IsOneOf(type, typeof(Either<,>), typeof(Fin<>), typeof(Validation<,>))
        && !type.IsAssignableTo(typeof(IRowRange))
        && !type.IsAssignableTo(typeof(IEnumerator))        // a query or an iterator would run the application's code
        && (CollectionKind.IsOfLibrary(type) || HasHiddenItems(type.BaseType));

    /// <summary>Ends at an exception: a lazy sequence may fail, and a cache may change meanwhile.</summary>
    private static IEnumerable<object?> ReadItems(object collection)
    {
        IEnumerator? items = null;
        while (TryReadNext(out var item)) yield return item;

        bool TryReadNext(out object? item)
        {
            item = null;
            try
            {
                items ??= ((IEnumerable)collection).GetEnumerator();
                if (!items.MoveNext()) return false;

                item = items.Current;
                return true;
            }
            catch (Exception)
            {
                return false;
            }
        }
    }

    private static int GetSlotBytes(Type type) => type.IsValueType ? RuntimeHelpers.SizeOf(type.TypeHandle) : IntPtr.Size;

    private static bool CanRefer(Type type) =>
        !type.IsPrimitive && !type.IsPointer && !type.IsFunctionPointer && (!type.IsValueType || GetLayout(type).CanRefer);

    private void Add(object? value, bool isInline)
    {
        if (value is string text)
        {
            TryCount(text, LengthBytes + (long)sizeof(char) * text.Length);
        }
        else if (value is not (null or MemberInfo))         // the runtime keeps types and methods anyway
        {
            var layout = GetLayout(value.GetType());
            var bytes = value is Array array ? LengthBytes + array.LongLength * layout.Bytes : (value as ITable)?.Bytes ?? layout.Bytes;
            var isNew = isInline || TryCount(value, bytes);
            if (isNew && layout.CanRefer) unread.Push((value, layout));
        }
    }

    private bool TryCount(object value, long bytes)
    {
        if (total + bytes > UntrackedBytes) counted ??= new(ReferenceEqualityComparer.Instance);
        if (counted?.Add(value) == false) return false;

        total += (HeaderBytes + bytes + 7) / 8 * 8;
        return true;
    }

    private void AddReferences(object value, Layout layout, long limit)
    {
        foreach (var (field, isInline) in layout.References) Add(field.GetValue(value), isInline);
        if (layout.IsEnumerated) AddItems(value, limit);
        if (value is not Array array) return;

        foreach (var element in array)
        {
            if (total >= limit) return;

            Add(element, layout.HasInlineElements);
        }
    }

    private void AddItems(object collection, long limit)
    {
        var nodeBytes = CopySize.IsArray(collection.GetType()) ? 0 : NodeBytes;
        foreach (var item in ReadItems(collection))
        {
            if (total >= limit) return;

            total += nodeBytes + GetSlotBytes(item?.GetType() ?? typeof(object));
            Add(item, isInline: item is ValueType);
        }
    }

    /// <param name="Bytes">The size of all fields, or of one element of an array.</param>
    /// <param name="References">The fields that can lead to other objects.</param>
    /// <param name="CanRefer">Whether a field or an element can.</param>
    /// <param name="HasInlineElements">Whether it is an array of structs.</param>
    private sealed record Layout(int Bytes, (FieldInfo Field, bool IsInline)[] References, bool CanRefer, bool HasInlineElements)
    {
        /// <summary>Whether it is a collection whose items no visible field leads to.</summary>
        public bool IsEnumerated { get; init; }
    }
}
