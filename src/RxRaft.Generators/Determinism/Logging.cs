using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Recognizes logs, traces and metrics. They do not change an outcome, so they may use anything.</summary>
internal sealed class Logging(SourceCode code)
{
    private static readonly string[] Libraries =
    [
        "Microsoft.Extensions.Logging", "Serilog", "NLog", "log4net", "Prometheus", "System.Diagnostics.Metrics",
        "System.Diagnostics.Tracing", "System.Diagnostics.Debug", "System.Diagnostics.Trace", "System.Diagnostics.ActivitySource",
    ];

    /// <summary>Whether an operation writes to a log, or only gets a logger.</summary>
    public static bool IsLogging(IOperation operation) => operation switch
    {
        IInvocationOperation { TargetMethod: var method } call =>
            method.ContainingType.IsIn(Libraries) || call.GetReceiver()?.Type is { } receiver && IsLogger(receiver)
            || (method.Name.StartsWith("Write", StringComparison.Ordinal)
                && (call.Instance?.GetMember() ?? method).ContainingType.IsIn("System.Console"))
            || method.GetAttributes().Any(attribute => attribute.AttributeClass?.Name == "LoggerMessageAttribute"),
        IMemberReferenceOperation => operation.Type.IsIn(Libraries),
        IConditionalAccessOperation access => IsLogging(access.WhenNotNull),
        IExpressionStatementOperation statement => IsLogging(statement.Operation),
        IConditionalOperation { Type: null, WhenFalse: null } condition => IsLogging(condition.WhenTrue) && IsOnlyRead(condition.Condition),
        IBlockOperation { Operations.IsEmpty: false } block => block.Operations.All(IsLogging),
        _ => false,
    };

    /// <summary>Whether the value of an operation reaches nothing but logs.</summary>
    public bool IsOnlyLogged(IOperation value) => ReachesOnlyLogsOr(value, isOtherEnd: _ => false);

    /// <summary>Whether the value of an operation reaches nothing but logs, and operations that count as such.</summary>
    public bool ReachesOnlyLogsOr(IOperation value, Func<IOperation, bool> isOtherEnd) => IsOnlyLogged(value, isOtherEnd, visited: []);

    private static bool IsLogger(ITypeSymbol type) => type.IsIn(Libraries) || type.IsIn("System.Diagnostics.Activity");

    private static bool IsOnlyRead(IOperation condition) => condition.DescendantsAndSelf().All(part =>
        part.FindWrite() is null && (part is not IInvocationOperation || IsLogging(part)));

    /// <summary>Whether a part of a condition leaves something behind for the code after it.</summary>
    private static bool MayKeepValue(IOperation part) => part.FindWrite() is not null
        || part is IDeclarationPatternOperation or IRecursivePatternOperation { DeclaredSymbol: not null }
        || (part is IInvocationOperation { TargetMethod.ContainingType: var type }
            && (!TypeGraph.IsLibraryType(type) || HashOrderAnalysis.IsSequence(type)));

    private bool IsOnlyLogged(IOperation value, Func<IOperation, bool> isOtherEnd, HashSet<IOperation> visited)
    {
        if (!visited.Add(value) || value.Ancestors().Any(IsLogging)) return true;

        foreach (var user in value.Ancestors())
            switch (user)
            {
                case var _ when isOtherEnd(user):
                    return true;
                case IConditionalOperation { Type: null, WhenFalse: null } branch when IsLogging(branch.WhenTrue):
                    return !branch.Condition.DescendantsAndSelf().Any(MayKeepValue);
                case IVariableDeclaratorOperation variable:
                    return IsAlwaysLogged(variable.Symbol);
                case IArgumentOperation { Parent: IInvocationOperation { TargetMethod.ReturnsVoid: true } }
                    when code.FindParameter(user) is { } parameter:
                    return IsAlwaysLogged(parameter);
                case IExpressionStatementOperation statement:
                    return statement.Operation.GetReceiver()?.Type.IsIn("System.Diagnostics.Stopwatch") == true;
                case IReturnOperation or IBlockOperation or IAssignmentOperation or IDeclarationExpressionOperation or IThrowOperation:
                case IInvocationOperation call when call.Arguments.Any(argument => argument.Parameter?.RefKind == RefKind.Out):
                    return false;
            }

        return false;

        bool IsAlwaysLogged(ISymbol variable) =>
            code.FindReferences(variable) is { Count: > 0 } uses && uses.All(use => IsOnlyLogged(use, isOtherEnd, visited));
    }
}
