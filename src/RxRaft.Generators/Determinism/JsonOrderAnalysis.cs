using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Finds calls of <c>JsonSerializer</c> that write a hash collection, alone or within another value.</summary>
/// <remarks><see cref="HashOrderAnalysis"/> finds the lists that are copied from such a collection.</remarks>
internal sealed class JsonOrderAnalysis(SourceCode code, CallGraph graph)
{
    private readonly HashSet<IOperation> visited = [];

    /// <summary>The types that a converter of the project writes. It may sort them.</summary>
    private List<ITypeSymbol> ConvertedTypes => field ??=
    [
        .. code.Types.SelectMany(TypeGraph.GetParents).Where(parent => parent.IsIn("System.Text.Json.Serialization.JsonConverter"))
            .SelectMany(parent => parent.TypeArguments),
    ];

    private HashSet<ISymbol> StateTypes => field ??= code.FindContainedTypes(
        graph.Entries.Where(entry => entry.ReturnsOutcome).SelectMany(entry => entry.InputTypes.Take(1)));

    /// <summary>Whether a call returns or writes JSON whose order of items can be seen later.</summary>
    public static bool KeepsOrder(IOperation call, SourceCode code) => IsSerializer(call, "Serialize") && !IsOrderDropped(call, code);

    public bool Matters(IOperation operation)
    {
        if (operation is not IInvocationOperation call || !KeepsOrder(call, code)) return false;

        visited.Clear();
        return call.Arguments.Any(argument => argument.Parameter?.Name == "value" && HasHashOrder(argument.Value));
    }

    private static bool IsSerializer(IOperation? call, string prefix) => call is IInvocationOperation { TargetMethod: var method }
        && method.Name.StartsWith(prefix, StringComparison.Ordinal) && method.ContainingType.IsIn("System.Text.Json.JsonSerializer");

    /// <summary>Whether the JSON is only measured, or read back as a copy.</summary>
    private static bool IsOrderDropped(IOperation json, SourceCode code) =>
        json.Parent is IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable }
            ? code.FindReferences(variable.Symbol).All(IsMeasuredOrRead)
            : IsMeasuredOrRead(json);

    private static bool IsMeasuredOrRead(IOperation json)
    {
        var user = json.Ancestors().FirstOrDefault(parent => parent is not (IConversionOperation or IArgumentOperation));
        return user is IPropertyReferenceOperation { Property.Name: "Length" } || IsSerializer(user, "Deserialize");
    }

    /// <summary>Whether a set or dictionary enumerates its items in the order of their addition, until one is removed.</summary>
    private static bool MayKeepInsertionOrder(ITypeSymbol? type) =>
        HashOrderAnalysis.IsKeyed(type) && type.IsIn("System.Collections.Generic", "System.Collections.ObjectModel");

    private static bool HasAttribute(ISymbol symbol, string name) => symbol.GetAttributes()
        .Any(mark => mark.AttributeClass?.Name == name && mark.NamedArguments.IsEmpty);

    private static bool IsWrittenPlainly(ISymbol? member) =>
        member is IPropertySymbol { DeclaredAccessibility: Accessibility.Public, IsStatic: false, IsIndexer: false }
        && !HasAttribute(member, "JsonIgnoreAttribute") && !HasAttribute(member, "JsonConverterAttribute");

    /// <remarks>A property that a record declares itself may sort its argument.</remarks>
    private static bool IsPositional(ISymbol property) =>
        property.DeclaringSyntaxReferences.Any(declaration => declaration.GetSyntax() is ParameterSyntax);

    /// <summary>Returns the values that a creation gives to the properties of its object.</summary>
    private static IEnumerable<IOperation> GetWrittenValues(IObjectCreationOperation creation)
    {
        var passed = creation.Arguments
            .Where(argument => creation.Type!.GetMembers(argument.Parameter!.Name).Where(IsPositional).Any(IsWrittenPlainly))
            .Select(argument => argument.Value);
        var assigned = (creation.Initializer?.Initializers ?? []).OfType<ISimpleAssignmentOperation>()
            .Where(assignment => IsWrittenPlainly(assignment.Target.GetMember()))
            .Select(assignment => assignment.Value);
        return passed.Concat(assigned);
    }

    /// <summary>Whether a chain of LINQ calls begins at a hash collection, and does not sort it.</summary>
    private bool IsCopiedInHashOrder(IOperation? source) => source is not null && !HashOrderAnalysis.IsSort(source)
        && (HashOrderAnalysis.IsKeyed(source.Type) ? HasHashOrder(source)
            : HashOrderAnalysis.IsSequence(source.GetReceiver()?.Type) && IsCopiedInHashOrder(source.GetReceiver()));

    private bool HasHashOrder(IOperation expression)
    {
        var value = expression.WithoutConversions();
        if (!visited.Add(value) || value.Type is not { } type || IsConverted(type)) return false;

        return value switch
        {
            ILocalReferenceOperation { Local: var local } when code.FindOnlyValue(local) is { } initial => HasHashOrder(initial),
            IParameterReferenceOperation { Parameter: var parameter } when FindArguments(parameter) is { Count: > 0 } arguments =>
                arguments.Exists(HasHashOrder),
            IAnonymousObjectCreationOperation creation =>
                creation.Initializers.OfType<ISimpleAssignmentOperation>().Any(member => HasHashOrder(member.Value)),
            IObjectCreationOperation creation when MayKeepInsertionOrder(type) =>
                creation.Arguments.Any(argument => IsCopiedInHashOrder(argument.Value.WithoutConversions()))
                || (creation.Initializer?.Initializers ?? []).OfType<ISimpleAssignmentOperation>().Any(item => HasHashOrder(item.Value)),
            IObjectCreationOperation creation when type.IsRecord && code.Declares(type) =>
                GetWrittenValues(creation).Any(HasHashOrder),
            IInvocationOperation { TargetMethod.Name: "ToDictionary" or "ToHashSet" } when IsCopiedInHashOrder(value.GetReceiver()) => true,
            IMemberReferenceOperation { Member: { IsStatic: false } member } => ContainsHashOrder(type, IsInState(member.ContainingType)),
            _ => ContainsHashOrder(type, isInState: false),
        };
    }

    /// <returns>None if the parameter is assigned, or only the node passes it.</returns>
    private List<IOperation> FindArguments(IParameterSymbol parameter) =>
        code.FindReferences(parameter).Any(use => use.FindWrite() is not null) ? [] :
        [
            .. graph.FindCalls(parameter.ContainingSymbol).SelectMany(call => call.ChildOperations.OfType<IArgumentOperation>())
                .Where(argument => parameter.IsSame(argument.Parameter)).Select(argument => argument.Value),
        ];

    /// <remarks>Each node reads a command from the same JSON, so a <c>Dictionary</c> in it has the same order everywhere.</remarks>
    private bool IsInState(INamedTypeSymbol type) => StateTypes.Contains(type.OriginalDefinition);

    private bool IsConverted(ITypeSymbol type) => HasAttribute(type, "JsonConverterAttribute") || ConvertedTypes.Exists(type.IsSame);

    /// <param name="isInState">Whether the value is part of the state, where a collection of any class has a history of its own.</param>
    private bool ContainsHashOrder(ITypeSymbol type, bool isInState)
    {
        var types = TypeGraph.FindAll([type], GetWrittenTypes).Where(part => !IsConverted(part)).ToList();
        var parts = types.Where(part => !IsInState(part)).Select(part => (Type: (ITypeSymbol)part, IsInState: isInState));
        var members = types.Where(IsInState).SelectMany(GetWrittenTypes).Select(member => (Type: member, IsInState: true));
        return parts.Concat(members).Any(part => HashOrderAnalysis.HasUnstableOrder(part.Type) && !IsConverted(part.Type)
            && (part.IsInState || !MayKeepInsertionOrder(part.Type)));
    }

    private IEnumerable<ITypeSymbol> GetWrittenTypes(INamedTypeSymbol type) =>
        IsConverted(type) ? []
        : TypeGraph.IsLibraryType(type) ? type.TypeArguments
        : TypeGraph.GetSelfAndParents(type).SelectMany(parent => parent.GetMembers()).Where(IsWrittenPlainly)
            .Select(member => ((IPropertySymbol)member).Type);
}
