using System.Collections.Concurrent;
using System.Collections.Generic;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

namespace RxRaft;

/// <summary>The types that a native program can inspect. Only the code that RxRaft's source generator writes should call this.</summary>
/// <remarks>
/// The native compiler keeps the members of the types whose names it finds in these calls. Of any other type, reflection may show some
/// fields or none, without an error. A check would then pass whatever the value is, so a node refuses such a type. Thread-safe.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KeptTypes
{
    private static readonly ConcurrentQueue<string> Names = [];
    private static readonly ConcurrentQueue<Func<JsonSerializerContext>> ContextFactories = [];

    /// <summary>Also true under <c>dotnet run</c> if the project has <c>PublishAot</c>, so that refusals show early.</summary>
    internal static bool IsNative => !RuntimeFeature.IsDynamicCodeSupported;

    internal static IEnumerable<JsonSerializerContext> Contexts => ContextFactories.Select(create => create());

    /// <summary>Keeps the fields, properties and constructors of a type of the application.</summary>
    /// <param name="typeName">A constant, with the name of the assembly.</param>
    public static void AddMembers([DynamicallyAccessedMembers(AllFields | AllProperties | AllConstructors | Interfaces)] string typeName) =>
        Names.Enqueue(typeName);

    /// <summary>Keeps the fields of a type of .NET or LanguageExt.</summary>
    /// <param name="typeName">A constant, with the name of the assembly.</param>
    public static void AddFields([DynamicallyAccessedMembers(AllFields)] string typeName) => Names.Enqueue(typeName);

    /// <summary>Makes the compiler generate a generic class of RxRaft for the given type arguments. It does nothing at run time.</summary>
    /// <param name="typeName">A constant, with the name of the assembly.</param>
    public static void AddHelper([DynamicallyAccessedMembers(PublicConstructors)] string typeName) => _ = typeName;

    /// <summary>Offers JSON contracts to queries and filters, for a program that makes none by reflection.</summary>
    /// <param name="getContext">Called on any thread, whenever a contract is looked for.</param>
    public static void AddContext(Func<JsonSerializerContext> getContext) => ContextFactories.Enqueue(getContext);

    /// <summary>Returns whether reflection shows all fields that a type declares.</summary>
    /// <remarks>What is kept of one instance of a generic type is kept of all.</remarks>
    [DynamicDependency(PublicFields, typeof(ValueTuple<>))]
    [DynamicDependency(PublicFields, typeof(ValueTuple<,>))]
    [DynamicDependency(NonPublicFields, typeof(KeyValuePair<,>))]
    internal static bool Contains(Type type)
    {
        if (!IsNative || type == typeof(object) || type == typeof(ValueType)) return true;

        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        if (definition == typeof(ValueTuple<>) || definition == typeof(ValueTuple<,>) || definition == typeof(KeyValuePair<,>)) return true;

        var start = definition.FullName + (type.IsGenericType ? "[" : ",");
        return Names.Any(name => name.StartsWith(start, StringComparison.Ordinal));
    }

    /// <summary>Creates an instance of a generic class of RxRaft.</summary>
    /// <param name="definition">One that the source generator knows.</param>
    /// <param name="subject">The type for which it is needed.</param>
    /// <exception cref="TypeNotKeptException">A native program lacks its code.</exception>
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Trimming.GeneratedList)]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = Trimming.GeneratedList)]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimming.GeneratedList)]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.GeneratedList)]
    internal static object CreateHelper(Type definition, Type subject, Type[] typeArguments, params object[] arguments)
    {
        try
        {
            return Activator.CreateInstance(definition.MakeGenericType(typeArguments), arguments)!;
        }
        catch (Exception failure) when (failure is NotSupportedException or MissingMethodException)
        {
            throw new TypeNotKeptException(subject, failure);
        }
    }
}
