using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.IO;
using Tree = RxRaft.Proto.Journals.Tree;

namespace RxRaft.Recording;

/// <summary>Writes a case of a closed union, such as <see cref="Role"/>, with the name of the case.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
[UnconditionalSuppressMessage("Trimming", "IL2080", Justification = Trimming.GeneratedList)]
internal sealed class UnionCodec(Type union) : TreeCodec
{
    public override Tree Write(object? value)
    {
        var tree = For(value!.GetType()).Write(value);
        tree.Type = value.GetType().Name;
        return tree;
    }

    public override object? Read(Tree tree) =>
        System.Array.Find(union.GetNestedTypes(), type => type.Name == tree.Type) is { } caseType
            ? For(caseType).Read(tree)
            : throw new InvalidDataException($"'{tree.Type}' is not a known kind of {union.Name}");

    public override IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) =>
        For(value.GetType()).GetParts(value);
}
