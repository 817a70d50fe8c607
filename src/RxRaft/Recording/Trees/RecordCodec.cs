using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.IO;
using System.Linq;
using System.Reflection;
using Tree = RxRaft.Proto.Journals.Tree;

namespace RxRaft.Recording;

/// <summary>Writes and reads a record, field by field, under the names of its properties. A field that is null is left out.</summary>
/// <remarks>So these names and their order are part of the format: see <see cref="JournalRecordFormat.Version"/>.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
internal sealed class RecordCodec : TreeCodec
{
    private readonly ConstructorInfo constructor;
    private readonly PropertyInfo[] fields;
    private readonly PropertyInfo[] constructorFields;
    private readonly PropertyInfo[] otherFields;
    private readonly PropertyInfo[] requiredFields;

    private RecordCodec(ConstructorInfo constructor, PropertyInfo[] fields)
    {
        var nullability = new NullabilityInfoContext();
        this.constructor = constructor;
        this.fields = fields;
        constructorFields = [.. constructor.GetParameters().Select(FindField)];
        otherFields = [.. fields.Except(constructorFields)];
        requiredFields = [.. fields.Where(field => nullability.Create(field).ReadState == NullabilityState.NotNull)];
    }

    /// <summary>Creates the codec of a record type. A record struct of one field, such as NodeId, is written as that field.</summary>
    /// <exception cref="NotSupportedException">The type cannot be part of a journal; the message says why.</exception>
    public static TreeCodec Create(Type type)
    {
        var constructor = type.GetConstructors().MaxBy(candidate => candidate.GetParameters().Length)
            ?? throw new NotSupportedException($"{type} cannot be part of a journal: it has no public constructor");
        var fields = GetFields(type);
        return type.IsValueType && fields is [var onlyField]
            ? new SingleFieldCodec(constructor, onlyField)
            : new RecordCodec(constructor, fields);
    }

    public override Tree Write(object? value)
    {
        var tree = new Tree();
        foreach (var field in fields)
        {
            if (field.GetValue(value) is not { } fieldValue) continue;

            tree.Names.Add(field.Name);
            tree.Items.Add(For(field.PropertyType).Write(fieldValue));
        }

        return tree;
    }

    public override object? Read(Tree tree)
    {
        var value = constructor.Invoke([.. constructorFields.Select(field => ReadField(tree, field))]);
        foreach (var field in otherFields) field.SetValue(value, ReadField(tree, field));
        return value;
    }

    public override IEnumerable<(string Name, Type Type, object? Value)> GetParts(object value) =>
        fields.Select(field => (field.Name, field.PropertyType, field.GetValue(value)));

    /// <summary>Returns the properties that store a value, in the order of their declaration, and the inherited ones last.</summary>
    /// <remarks>A digest must be the same in every process. Since .NET 7, reflection guarantees the order of the declarations.</remarks>
    private static PropertyInfo[] GetFields(Type type) =>
    [
        .. type.GetProperties(GetVisibility(type) | BindingFlags.Instance)
            .Where(property => property.CanWrite)
            .OrderBy(property => property.DeclaringType != type),
    ];

    /// <summary>Simulations also vary the limits that users cannot set, and a replay needs the same ones.</summary>
    private static BindingFlags GetVisibility(Type type) =>
        type == typeof(Limits) || type == typeof(SnapshotPolicy) ? BindingFlags.Public | BindingFlags.NonPublic : BindingFlags.Public;

    private PropertyInfo FindField(ParameterInfo parameter) =>
        System.Array.Find(fields, field => field.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
        ?? throw new NotSupportedException(
            $"{constructor.DeclaringType} cannot be part of a journal: it has no property for the parameter {parameter.Name}");

    private object? ReadField(Tree tree, PropertyInfo field)
    {
        var position = tree.Names.IndexOf(field.Name);
        if (position >= 0 && position < tree.Items.Count) return For(field.PropertyType).Read(tree.Items[position]);

        return requiredFields.Contains(field)
            ? throw new InvalidDataException($"a {constructor.DeclaringType!.Name} has no {field.Name}")
            : null;
    }
}

/// <summary>Writes and reads a record struct of a single field, such as NodeId, as that field.</summary>
internal sealed class SingleFieldCodec(ConstructorInfo constructor, PropertyInfo property) : TreeCodec
{
    public override Tree Write(object? value) => For(property.PropertyType).Write(property.GetValue(value));

    public override object? Read(Tree tree) => constructor.Invoke([For(property.PropertyType).Read(tree)]);
}
