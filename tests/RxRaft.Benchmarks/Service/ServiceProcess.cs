using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime;
using CliWrap;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Benchmarks;

/// <summary>Starts this program again with the garbage collector that a user gets. Other benchmarks use the server collector.</summary>
internal static class ServiceProcess
{
    /// <summary><c>dotnet run</c> sets it from launchSettings.json. The new process must not inherit it.</summary>
    private const string Gen0SizeVariable = "DOTNET_GCgen0size";

    public static bool HasDefaultCollector => !GCSettings.IsServerGC && GCSettings.LatencyMode == GCLatencyMode.Interactive
        && Environment.GetEnvironmentVariable(Gen0SizeVariable) is null;

    public static Command Create(params IEnumerable<string> arguments) =>
        Programs.Dotnet([typeof(ServiceProcess).Assembly.Location, .. arguments]).WithDefaultCollector();

    public static Command WithDefaultCollector(this Command program) => program.WithEnvironmentVariables(variables =>
        variables.Set("DOTNET_gcServer", "0").Set("DOTNET_gcConcurrent", "1").Set(Gen0SizeVariable, null));

    /// <exception cref="InvalidOperationException">This process was started in another way.</exception>
    public static void RequireDefaultCollector()
    {
        if (!HasDefaultCollector)
            throw new InvalidOperationException($"This process must have the concurrent workstation collector, and no {Gen0SizeVariable}");
    }

    /// <summary>Returns a builder with the settings of a node in its section <c>Raft</c>.</summary>
    public static HostApplicationBuilder CreateNodeBuilder(int id, string directory, string[] addresses)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace).SetMinimumLevel(LogLevel.Error);
        var section = builder.Configuration.GetSection("Raft");
        section["Cluster"] = "service";
        section["Id"] = $"{id}";
        section["Listen"] = addresses[id - 1];
        section["DataDirectory"] = Path.Combine(directory, $"{id}");
        foreach (var (index, address) in addresses.Index()) section[$"Peers:{index + 1}"] = address;
        return builder;
    }

    public static string[] CreateAddresses() => [.. FreePorts.GetPorts(3).Select(port => $"127.0.0.1:{port}")];
}
