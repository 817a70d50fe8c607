using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.IO;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;
using Tree = RxRaft.Proto.Journals.Tree;

namespace RxRaft.Recording;

/// <summary>Converts values of the protocol state to trees of names and values, and back, according to their types.</summary>
/// <remarks>
/// The structure comes from the types by reflection. So a new field of the state cannot be missing from the journal.
/// </remarks>
internal abstract partial class TreeCodec
{
    private static readonly ConcurrentDictionary<Type, TreeCodec> Codecs = new();

    static TreeCodec() => KeepTypes();

    /// <summary>Returns the codec of a type.</summary>
    public static TreeCodec For(Type type) => Codecs.GetOrAdd(type, Create);

    public static Tree Write<T>(T value) => For(typeof(T)).Write((object?)value);

    /// <exception cref="InvalidDataException">The tree is not a valid value of the type; the message states the reason.</exception>
    public static T Read<T>(Tree tree)
    {
        try
        {
            return (T)For(typeof(T)).Read(tree)!;
        }
        catch (Exception exception) when (exception is FormatException or OverflowException or ArgumentException)
        {
            throw new InvalidDataException($"a {typeof(T).Name} cannot be decoded: {exception.Message}", exception);
        }
    }

    public abstract Tree Write(object? value);

    public abstract object? Read(Tree tree);

    /// <summary>Returns the parts of a value with their names; null for a value without parts, such as a number.</summary>
    public virtual IEnumerable<(string Name, Type Type, object? Value)>? GetParts(object value) => null;

    /// <summary>Generated: names all types of the journal to the trimmer and the native compiler.</summary>
    static partial void KeepTypes();

    private static void KeepRecord([DynamicallyAccessedMembers(PublicConstructors | AllProperties)] string typeName) => _ = typeName;

    private static TreeCodec Create(Type type) =>
        ScalarCodecs.Find(type) is { } scalar ? scalar
        : type == typeof(RaftLog) ? new LogCodec()
        : type == typeof(NodeIds) ? new NodeSetCodec()
        : type.IsGenericType && FindGenericCodec(type.GetGenericTypeDefinition()) is { } generic
            ? (TreeCodec)KeptTypes.CreateHelper(generic, type, type.GenericTypeArguments)
        : type.IsAbstract ? new UnionCodec(type)
        : RecordCodec.Create(type);

    private static Type? FindGenericCodec(Type generic) =>
        generic == typeof(Option<>) ? typeof(OptionCodec<>)
        : generic == typeof(Nullable<>) ? typeof(NullableCodec<>)
        : generic == typeof(Seq<>) ? typeof(SeqCodec<>)
        : generic == typeof(IReadOnlyList<>) ? typeof(ValueListCodec<>)
        : generic == typeof(Map<,,>) ? typeof(MapCodec<,,>)
        : generic == typeof(ValueTuple<,>) ? typeof(PairCodec<,>)
        : null;
}
