using System.Collections.Generic;
using System.IO;
using System.Linq;
using CliWrap;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Benchmarks;

/// <summary>Starts this program again in a new process.</summary>
internal static class ServiceProcess
{
    public static Command Create(params IEnumerable<string> arguments) =>
        Programs.Dotnet([typeof(ServiceProcess).Assembly.Location, .. arguments]);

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
