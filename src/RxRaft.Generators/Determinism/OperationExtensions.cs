using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Extension methods for Roslyn's operations and symbols.</summary>
internal static class OperationExtensions
{
    /// <summary>Returns the method that an operation calls, or the member or variable that it refers to.</summary>
    public static ISymbol? GetMember(this IOperation operation) => operation switch
    {
        IInvocationOperation call => call.TargetMethod,
        IObjectCreationOperation creation => creation.Constructor,
        IMemberReferenceOperation reference => reference.Member,
        ILocalReferenceOperation reference => reference.Local,
        IParameterReferenceOperation reference => reference.Parameter,
        IBinaryOperation binary => binary.OperatorMethod,
        IUnaryOperation unary => unary.OperatorMethod,
        IConversionOperation conversion => conversion.OperatorMethod,
        ICompoundAssignmentOperation assignment => assignment.OperatorMethod,
        IIncrementOrDecrementOperation step => step.OperatorMethod,
        IRecursivePatternOperation pattern => pattern.DeconstructSymbol,
        _ => null,
    };

    /// <summary>Returns the object whose member an operation uses, also that of an extension method; null if there is none.</summary>
    public static IOperation? GetReceiver(this IOperation operation) => (operation switch
    {
        IInvocationOperation { TargetMethod.IsExtensionMethod: true, Instance: null } call => call.Arguments[0].Value,
        IInvocationOperation call => call.Instance,
        IMemberReferenceOperation reference => reference.Instance,
        IArrayElementReferenceOperation element => element.ArrayReference,
        _ => null,
    })?.WithoutConversions();

    public static IOperation WithoutConversions(this IOperation operation) =>
        operation is IConversionOperation { OperatorMethod: null } conversion ? conversion.Operand.WithoutConversions() : operation;

    /// <summary>Returns the operation that stands for a value after <c>?.</c>; the value itself if no <c>?.</c> follows it.</summary>
    public static IOperation SkipNullCheck(this IOperation value) =>
        value.Parent is IConditionalAccessOperation access && access.Operation == value
            ? access.WhenNotNull.Descendants().FirstOrDefault(part => part is IConditionalAccessInstanceOperation) ?? value
            : value;

    public static IEnumerable<IOperation> Ancestors(this IOperation operation)
    {
        for (var parent = operation.Parent; parent is not null; parent = parent.Parent) yield return parent;
    }

    /// <summary>Returns the assignment, increment or argument by reference that changes a variable; null if it is only read.</summary>
    public static IOperation? FindWrite(this IOperation reference) => reference.Parent switch
    {
        IAssignmentOperation assignment when assignment.Target == reference => assignment,
        IIncrementOrDecrementOperation or IEventAssignmentOperation => reference.Parent,
        IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument => argument.Parent,
        ITupleOperation tuple => tuple.FindWrite(),
        _ => null,
    };

    /// <summary>Returns the method, local function or lambda whose code contains an operation.</summary>
    public static ISymbol? GetOwner(this IOperation operation) => operation.SemanticModel?.GetEnclosingSymbol(operation.Syntax.SpanStart);

    /// <summary>Whether two symbols have the same declaration, whatever their type arguments are.</summary>
    public static bool IsSame(this ISymbol symbol, ISymbol? other) =>
        SymbolEqualityComparer.Default.Equals(symbol.OriginalDefinition, other?.OriginalDefinition);

    public static bool IsPrimaryConstructor(this IMethodSymbol method) =>
        method.DeclaringSyntaxReferences.Any(reference => reference.GetSyntax() is TypeDeclarationSyntax)
        && method.MethodKind == MethodKind.Constructor;

    public static string GetNamespace(this ITypeSymbol type) => string.Join(".", TypeNames.GetNamespaces(type));

    /// <summary>Whether a type has one of these full names without type arguments, or lies in one of these namespaces or below.</summary>
    public static bool IsIn(this ITypeSymbol? type, params string[] names)
    {
        if (type is not INamedTypeSymbol) return false;

        var own = $"{type.GetNamespace()}.{type.Name}";
        return Array.Exists(
            names, name => own.StartsWith(name, StringComparison.Ordinal) && (own.Length == name.Length || own[name.Length] == '.'));
    }
}
