using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>The members of .NET and of common libraries that are not deterministic.</summary>
internal static class LibraryHazards
{
    private static readonly string[] Services =
    [
        "System.IO.File", "System.IO.Directory", "System.IO.FileSystemInfo", "System.IO.FileStream", "System.IO.DriveInfo",
        "System.IO.RandomAccess", "System.IO.Pipes", "System.Console", "System.Diagnostics.Process", "System.Net.Dns",
        "System.Net.WebClient", "System.Net.Http.HttpMessageInvoker", "System.Net.Http.IHttpClientFactory", "System.Net.Sockets.Socket",
        "System.Net.Sockets.TcpClient", "System.Net.Sockets.UdpClient", "System.Net.WebSockets.WebSocket", "System.Net.Mail.SmtpClient",
        "System.Data.IDbConnection", "System.Data.IDbCommand", "System.Data.Common.DbDataSource", "System.IServiceProvider",
        "Microsoft.EntityFrameworkCore.DbContext", "Microsoft.EntityFrameworkCore.DbSet", "Microsoft.Extensions.Caching",
        "Microsoft.AspNetCore.Http.IHttpContextAccessor", "Microsoft.AspNetCore.SignalR", "StackExchange.Redis.IRedisAsync",
        "Grpc.Core.ClientBase", "MediatR.ISender", "MediatR.IPublisher", "RxRaft.IRaftClient", "RxRaft.IRaftNode",
    ];

    private static readonly string[] Environment =
    [
        "System.Environment", "System.AppContext", "System.AppDomain", "System.OperatingSystem",
        "System.Runtime.InteropServices.RuntimeInformation", "Microsoft.Extensions.Configuration", "Microsoft.Extensions.Options",
        "Microsoft.Extensions.Hosting.IHostEnvironment", "Microsoft.FeatureManagement",
    ];

    private static readonly string[] Concurrency =
    [
        "System.Threading.Thread", "System.Threading.ThreadPool", "System.Threading.Timer", "System.Threading.PeriodicTimer",
        "System.Timers.Timer", "System.Threading.Channels", "System.Threading.Tasks.Parallel", "System.Threading.Tasks.TaskFactory",
    ];

    public static Hazard? Find(IOperation operation, SourceCode code, CallGraph graph)
    {
        if (operation.GetMember() is not { Kind: SymbolKind.Method or SymbolKind.Property or SymbolKind.Field } member) return null;

        var type = member.ContainingType;
        return (type.GetNamespace(), type.Name, member.Name) switch
        {
            ("System", "DateTime" or "DateTimeOffset", "Now" or "UtcNow" or "Today")
                or ("System", "Environment", "TickCount" or "TickCount64")
                or ("System", "TimeProvider", "System")
                or ("System.Diagnostics", "Stopwatch", "StartNew" or "GetTimestamp" or ".ctor")
                or ("System.Reactive.Concurrency", _, "Now")
                or ("NodaTime", "SystemClock", "Instance") => Hazard.Clock,
            ("System.Diagnostics", "Stopwatch", "GetElapsedTime") when HasParameters(member, 1) => Hazard.Clock,

            // A command may wrap the time of its context in a clock of its own.
            ("System", "TimeProvider", not ".ctor") or ("NodaTime", "IClock", _) when !graph.HasOwnImplementation(type) => Hazard.Clock,

            ("System", "Random", "Shared")
                or ("System.Security.Cryptography", "RandomNumberGenerator", _)
                or ("System.Linq", "Enumerable", "Shuffle")
                or ("LanguageExt", "Prelude", "random" or "randomBase64") => Hazard.Random,
            ("System", "Random", ".ctor") when HasParameters(member, 0) && !IsBaseOfOwnGenerator(operation) => Hazard.Random,

            ("System", "Guid", "NewGuid" or "CreateVersion7")
                or ("System.IO", "Path", "GetRandomFileName")
                or ("MassTransit", "NewId", "Next" or "NextGuid" or "NextSequentialGuid")
                or ("MongoDB.Bson", "ObjectId", "GenerateNewId") => Hazard.NewId,
            ("System", "Ulid", "NewUlid") when !HasParameters(member, 2) => Hazard.NewId,

            ("System", _, "ToLocalTime" or "LocalDateTime")
                or ("System", "TimeZoneInfo", "Local" or "FindSystemTimeZoneById" or "TryFindSystemTimeZoneById" or "GetSystemTimeZones"
                    or "ConvertTimeBySystemTimeZoneId")
                or ("NodaTime", _, "GetSystemDefault") => Hazard.TimeZone,
            ("System", "DateTimeOffset", "op_Implicit" or ".ctor") or ("System", "DateTime", "ToUniversalTime")
                when operation.ChildOperations is { Count: 1 } operands && IsTakenForLocalTime(operands.First(), code) => Hazard.TimeZone,

            _ when operation is IInvocationOperation call && ParsedTimes.IsParser(member) =>
                ParsedTimes.UsesLocalZone(call) ? Hazard.ParsedTime : null,

            ("System", "HashCode", "Combine" or "ToHashCode") => Hazard.HashCode,
            (_, _, nameof(GetHashCode)) when (TypeGraph.IsLibraryType(type) || member.IsImplicitlyDeclared)
                && !HasStableHashCode(operation) => Hazard.HashCode,

            ("System.Threading.Tasks", "Task", "Run" or "Start" or "Delay" or "Yield" or "WhenAny" or "WaitAny" or "ContinueWith")
                or ("System.Linq", "ParallelEnumerable", "AsParallel") => Hazard.Concurrency,

            ("System.Globalization", "CultureInfo", "CurrentCulture" or "CurrentUICulture")
                or ("System", "StringComparison" or "StringComparer", "CurrentCulture" or "CurrentCultureIgnoreCase")
                or ("System.Diagnostics", "Activity", "Current")
                or ("System.IO", "Path", "GetTempPath" or "GetFullPath")
                or ("System", "GC", "GetTotalMemory") => Hazard.Environment,

            ("System.IO", "Path", "GetTempFileName" or "Exists") => Hazard.InputOutput,
            ("System.IO", "StreamReader" or "StreamWriter", ".ctor") when ((IMethodSymbol)member).Parameters[0].Name == "path" =>
                Hazard.InputOutput,

            _ => member is IFieldSymbol ? null : FindByType(operation.GetReceiver()?.Type ?? type),
        };
    }

    private static Hazard? FindByType(ITypeSymbol type)
    {
        var types = type is INamedTypeSymbol named ? TypeGraph.GetSelfAndParents(named).ToList() : [];
        return types.Exists(parent => parent.IsIn(Services)) ? Hazard.InputOutput
            : types.Exists(parent => parent.IsIn(Environment)) ? Hazard.Environment
            : types.Exists(parent => parent.IsIn(Concurrency)) ? Hazard.Concurrency
            : null;
    }

    private static bool HasParameters(ISymbol member, int count) => member is IMethodSymbol method && method.Parameters.Length == count;

    /// <summary>Whether a constructor of <c>Random</c> is called for a derived class that computes its own numbers.</summary>
    private static bool IsBaseOfOwnGenerator(IOperation call) => call is IInvocationOperation
        && call.SemanticModel?.GetDeclaredSymbol(call.Ancestors().Last().Syntax) is { } declaration
        && (declaration as ITypeSymbol ?? declaration.ContainingType).GetMembers().OfType<IMethodSymbol>()
            .Any(method => method.OverriddenMethod?.ContainingType.IsIn("System.Random") == true);

    /// <summary>Whether a value is certainly a <c>DateTime</c> without a kind. .NET converts that with the zone of the machine.</summary>
    private static bool IsTakenForLocalTime(IOperation value, SourceCode code) => (GetTypeName(value), value.GetMember()) switch
    {
        _ when value is IArgumentOperation argument => IsTakenForLocalTime(argument.Value, code),
        (_, ILocalSymbol variable) => code.FindOnlyValue(variable) is { } initial && IsTakenForLocalTime(initial, code),
        (_, var member) when value is IInvocationOperation call && ParsedTimes.IsParser(member) => ParsedTimes.HasNoKind(call),
        ("DateTimeOffset", { Name: "Date" or "DateTime" }) => true,
        ("DateTime" or "DateOnly", IMethodSymbol { Name: ".ctor" or "ToDateTime" } method) =>
            method.Parameters.All(parameter => parameter.Name != "kind"),
        ("DateTime", { Name: var name }) when name == "Date" || name.StartsWith("Add", StringComparison.Ordinal) =>
            value.GetReceiver() is { } earlier && IsTakenForLocalTime(earlier, code),
        _ => false,
    };

    private static string? GetTypeName(IOperation value) => value.GetMember()?.ContainingType?.Name;

    /// <summary>Whether a call of <c>GetHashCode</c> is for a number or a similar value, whose hash code follows from its bits.</summary>
    private static bool HasStableHashCode(IOperation call) => call.GetReceiver()?.Type is { } type
        && (type is { TypeKind: TypeKind.Enum } or { IsValueType: true, SpecialType: not SpecialType.None }
            || type.IsIn("System.Guid", "System.TimeSpan", "System.DateTimeOffset", "System.DateOnly"));
}
