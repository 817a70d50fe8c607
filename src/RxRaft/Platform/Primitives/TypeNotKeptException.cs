using System.Linq;

namespace RxRaft;

/// <summary>A type is not among the <see cref="KeptTypes"/>.</summary>
internal sealed class TypeNotKeptException(Type type, Exception? cause = null) : Exception(Describe(type), cause)
{
    /// <summary>Returns the advice to list a type, with a line that compiles.</summary>
    public static string DescribeListing(Type type) => $"add [JsonSerializable(typeof({FormatName(type)}))] to a JsonSerializerContext";

    private static string Describe(Type type) => "A native or trimmed program cannot inspect " + type switch
    {
        _ when type.Name.Contains("AnonymousType", StringComparison.Ordinal) => "an anonymous type: use a tuple or a record",
        { Name: "Builder", Namespace: "System.Collections.Immutable" } => "the builder of a collection: store its ToImmutable()",
        _ => $"the type {FormatName(type)}: {DescribeListing(type)}, in a C# project that references RxRaft",
    };

    /// <summary>Returns the name of a type as in C#, without its namespace.</summary>
    public static string FormatName(Type type)
    {
        if (type.IsArray) return $"{FormatName(type.GetElementType()!)}[]";

        var name = (type.DeclaringType is { } outer ? $"{FormatName(outer)}." : "") + type.GetPlainName();
        return type.IsConstructedGenericType ? $"{name}<{string.Join(", ", type.GenericTypeArguments.Select(FormatName))}>" : name;
    }
}
