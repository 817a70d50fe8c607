using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;

namespace RxRaft;

/// <summary>Recognizes the types of F# and the unions of C# 15, by the names of their attributes.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.GeneratedList)]
internal static class LanguageTypes
{
    /// <summary>Values of <c>SourceConstructFlags</c> in FSharp.Core.</summary>
    private const int UnionFlag = 1, RecordFlag = 2, KindMask = 31;

    public static bool IsFSharp(Type type) => GetFSharpKind(type) is not null;

    public static bool IsFSharpRecord(Type type) => GetFSharpKind(type) == RecordFlag;

    /// <summary>Whether it is a union of the application, a <c>Result</c> or a <c>Choice</c>. Lists and options do not count.</summary>
    public static bool IsFSharpUnion(Type type) =>
        GetFSharpKind(type) == UnionFlag && FindOptionValue(type) is null && type.Namespace != "Microsoft.FSharp.Collections";

    /// <summary>Whether it is <c>unit</c>, whose only value is null.</summary>
    public static bool IsFSharpUnit(Type type) => type is { Namespace: "Microsoft.FSharp.Core", Name: "Unit" };

    /// <summary>Returns the type within an <c>option</c> or a <c>voption</c>; null for any other type.</summary>
    public static Type? FindOptionValue(Type type) =>
        type is { Namespace: "Microsoft.FSharp.Core", Name: "FSharpOption`1" or "FSharpValueOption`1" }
            ? type.GenericTypeArguments[0]
            : null;

    public static bool IsCSharpUnion(Type type) => FindAttribute(type, "System.Runtime.CompilerServices.UnionAttribute") is not null;

    /// <summary>Returns the cases of a union of C#. Its only field is an <see cref="object"/>.</summary>
    public static IEnumerable<Type> GetUnionCases(Type type) => type.GetConstructors().Select(constructor => constructor.GetParameters())
        .Where(parameters => parameters.Length == 1).Select(parameters => parameters[0].ParameterType);

    private static int? GetFSharpKind(Type type) =>
        FindAttribute(type, "Microsoft.FSharp.Core.CompilationMappingAttribute")?.ConstructorArguments[0].Value is int flags
            ? flags & KindMask
            : null;

    private static CustomAttributeData? FindAttribute(Type type, string name) =>
        type.GetCustomAttributesData().FirstOrDefault(attribute => attribute.AttributeType.FullName == name);
}
