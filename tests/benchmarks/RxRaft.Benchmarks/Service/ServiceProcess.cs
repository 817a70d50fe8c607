using System.Collections.Generic;
using CliWrap;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Benchmarks;

/// <summary>Starts this program again in a new process.</summary>
internal static class ServiceProcess
{
    public static Command Create(params IEnumerable<string> arguments) =>
        Programs.Dotnet([typeof(ServiceProcess).Assembly.Location, .. arguments]);

    /// <summary>Returns a builder whose host prints its errors.</summary>
    public static HostApplicationBuilder CreateBuilder(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = arguments });
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace).SetMinimumLevel(LogLevel.Error);
        return builder;
    }
}
