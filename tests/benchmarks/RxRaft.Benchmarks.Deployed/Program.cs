using System.Diagnostics;
using System.Text.Json;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Starts three servers, writes to them at fixed rates, and prints a <see cref="CostSample"/> as JSON for each load.</summary>
internal static class Program
{
    public static int Main(string[] args)
    {
        if (args is ["serve", var server, .. var settings]) Serve(server, settings);
        else if (args is ["rxraft" or "native" or "floor" or "etcd" or "host", .. var loads])
            MeasureAsync(args[0], loads).GetAwaiter().GetResult();
        else return ReportUsage();
        return 0;
    }

    private static void Serve(string server, string[] settings)
    {
        var builder = Host.CreateApplicationBuilder(settings);
        builder.Logging.SetMinimumLevel(LogLevel.Error).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        if (server == "rxraft") Store.AddNode(builder);
        if (server == "floor") FloorServer.Start(builder.Configuration);
        builder.Build().Run();
    }

    private static async Task MeasureAsync(string system, string[] arguments)
    {
        var loads = Array.ConvertAll(arguments, Load.Parse);
        await using Deployment deployment = system switch
        {
            "rxraft" => new RaftDeployment(nativeServer: null),
            "native" => new RaftDeployment(Path.Combine(AppContext.BaseDirectory, "native", "RxRaft.Benchmarks.Native")),
            "floor" => new FloorDeployment(),
            "etcd" => new EtcdDeployment(),
            _ => new EmptyDeployment(),
        };
        var clock = Stopwatch.StartNew();
        await deployment.StartAsync();
        await deployment.WriteAsync(new("first", ""));
        Print(deployment.ReadTotals() with { Name = "start", Seconds = clock.Elapsed.TotalSeconds });
        foreach (var load in loads) Print(await load.MeasureAsync(deployment));
    }

    private static void Print(CostSample sample) => Console.WriteLine(JsonSerializer.Serialize(sample));

    private static int ReportUsage()
    {
        Console.Error.WriteLine(
            "The arguments are rxraft, native, floor, etcd or host, and then loads as NAME:RATE:BYTES:SECONDS[:SUBSCRIBERS]");
        return 2;
    }
}
