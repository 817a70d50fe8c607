using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reflection;
using Tree = RxRaft.Proto.Journals.Tree;

namespace RxRaft.Recording;

/// <summary>Writes and reads a record, field by field, under the names of <see cref="JournalNames"/>.</summary>
internal sealed class RecordCodec : TreeCodec
{
    private readonly ConstructorInfo constructor;
    private readonly (string Name, PropertyInfo Property)[] fields;

    private RecordCodec(ConstructorInfo constructor, (string Name, PropertyInfo Property)[] fields) =>
        (this.constructor, this.fields) = (constructor, fields);

    /// <summary>Creates the codec of a record type. A record struct of one field, such as NodeId, is written as that field.</summary>
    /// <exception cref="NotSupportedException">The type cannot be part of a journal; the message says why.</exception>
    public static TreeCodec Create(Type type)
    {
        var constructor = type.GetConstructors().MaxBy(candidate => candidate.GetParameters().Length)
            ?? throw new NotSupportedException($"{type} cannot be part of a journal: it has no public constructor");
        var properties = type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(property => property.CanWrite).ToArray();
        if (type.IsValueType && properties is [var onlyProperty]) return new SingleFieldCodec(constructor, onlyProperty);

        var fields  = JournalNames.GetFields(type);
        var missing = properties.Except(fields.Select(field => field.Property)).ToArray();
        return missing is [var firstMissing, ..]
            ? throw new NotSupportedException(
                $"{type} cannot be part of a journal: {nameof(JournalNames)} has no row for {firstMissing.Name}")
            : new RecordCodec(constructor, fields);
    }

    public override Tree Write(object? value)
    {
        var tree = new Tree();
        foreach (var (name, property) in fields)
        {
            var field = property.GetValue(value);
            if (JournalNames.IsOmitted(property, field)) continue;
            tree.Names.Add(name);
            tree.Items.Add(For(property.PropertyType).Write(field));
        }

        return tree;
    }

    /// <remarks>A field that an older version did not write keeps its default value.</remarks>
    public override object? Read(Tree tree)
    {
        var parameters = constructor.GetParameters();
        var value = constructor.Invoke([.. parameters.Select(parameter => ReadField(tree, parameter.Name!))]);
        foreach (var (name, property) in fields)
            if (parameters.All(parameter => parameter.Name != property.Name) && tree.Names.Contains(name))
                property.SetValue(value, ReadField(tree, property.Name));
        return value;
    }

    public override IEnumerable<(string Name, Type Type, object? Value)> GetParts(object value) =>
        fields.Select(field => (field.Property.Name, field.Property.PropertyType, field.Property.GetValue(value)));

    private object? ReadField(Tree tree, string propertyName)
    {
        var (name, property) = fields.First(field => field.Property.Name == propertyName);
        var position = tree.Names.IndexOf(name);
        return position >= 0 && position < tree.Items.Count
            ? For(property.PropertyType).Read(tree.Items[position])
            : throw new InvalidDataException($"a {JournalNames.GetName(constructor.DeclaringType!)} has no {name}");
    }
}

/// <summary>Writes and reads a record struct of a single field, such as NodeId, as that field.</summary>
internal sealed class SingleFieldCodec(ConstructorInfo constructor, PropertyInfo property) : TreeCodec
{
    public override Tree Write(object? value) => For(property.PropertyType).Write(property.GetValue(value));

    public override object? Read(Tree tree) => constructor.Invoke([For(property.PropertyType).Read(tree)]);
}
