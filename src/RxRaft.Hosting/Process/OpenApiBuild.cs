using System.Reflection;

namespace RxRaft.Hosting;

/// <summary>The step of <c>dotnet build</c> that starts the application, in Production, to write its OpenAPI documents.</summary>
/// <remarks>A build must not open a data directory, join a cluster, or do the cluster's work.</remarks>
internal static class OpenApiBuild
{
    public const string Reason = "The build has started this process to write OpenAPI documents";

    /// <remarks>This is the test that the manual of ASP.NET Core 10 gives.</remarks>
    public static bool IsRunning { get; } = Assembly.GetEntryAssembly()?.GetName().Name == "GetDocument.Insider";
}
