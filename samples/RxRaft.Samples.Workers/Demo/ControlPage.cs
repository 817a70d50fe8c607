using System.Data.Common;
using System.Net;
using System.Net.NetworkInformation;
using System.Reactive.Subjects;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Options;
using RxRaft.Coordination;

namespace Workers;

/// <summary>Starts all processes, and serves the page. It is a client that observes the group without joining it.</summary>
internal static class ControlPage
{
    public static async Task<int> RunAsync(string firstPort, string? postgres)
    {
        if (!ushort.TryParse(firstPort, out var port) || !ArePortsFree(port))
        {
            Console.Error.WriteLine($"The sample needs {LocalProcesses.Ports} free ports from '{firstPort}' on: give another with --Port");
            return 2;
        }

        using var local = new LocalProcesses(port, postgres);
        var builder = WebApplication.CreateBuilder([$"--Urls=http://127.0.0.1:{port}", .. local.ClientSettings]);
        builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft")).AddWorkers().AddSettings();
        builder.Services.AddBillingOptions();
        builder.Services.AddDatabase(builder.Configuration);

        var app = builder.Build();
        if (!await TryCreateTablesAsync(app.Services)) return 2;

        using var owners = new BehaviorSubject<IReadOnlyList<OwnedPartition>>([]);
        using var observation = app.Services.GetRequiredService<RaftWorkers>().ObserveOwners(QueueWorker.Group).Subscribe(owners);
        app.UseRaftProblems();
        app.MapGet("/", () => Results.Stream(typeof(ControlPage).Assembly.GetManifestResourceStream("Page.html")!, "text/html"));
        app.MapGet("/view", (IOptionsMonitor<BillingOptions> options, BillingDb db) => new
        {
            local.Nodes,
            local.Workers,
            QueueWorker.Queues,
            Owners = owners.Value,
            Rows = db.ReadProgress(),
            options.CurrentValue.BatchSize,
        });

        // Unlike POST, a browser does not let a foreign page send PUT.
        app.MapPut("/batch-size", SetBatchSizeAsync);
        app.MapPut("/processes/{name}/{action}", (string name, string action) => Control(local.Find(name), action));

        Console.WriteLine("Starting three nodes and three workers");
        foreach (var process in local.Nodes.Concat(local.Workers.Take(3))) process.Start();
        app.Lifetime.ApplicationStarted.Register(() => Console.WriteLine($"Open http://127.0.0.1:{port}. Ctrl+C ends all processes."));
        await Hosts.RunAsync(app);
        return 0;
    }

    private static async Task<bool> TryCreateTablesAsync(IServiceProvider services)
    {
        try
        {
            await using var db = await services.GetRequiredService<IDbContextFactory<BillingDb>>().CreateDbContextAsync();
            await db.Database.EnsureCreatedAsync();
            await db.Progress.AnyAsync();   // a database that has other tables gets none of ours
            return true;
        }
        catch (Exception failure) when (failure is DbException or ArgumentException or InvalidOperationException)
        {
            Console.Error.WriteLine($"The sample needs a database of its own: check --Postgres. {failure.GetBaseException().Message}");
            return false;
        }
    }

    private static bool ArePortsFree(int first) =>
        first > 0 && first + LocalProcesses.Ports <= IPEndPoint.MaxPort
        && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
            .All(used => used.Port < first || used.Port >= first + LocalProcesses.Ports);

    private static async Task<IResult> SetBatchSizeAsync(RaftSettings settings, int value)
    {
        if (value is < 0 or > BillingOptions.MaxBatchSize)
            return Results.Problem($"Give a number from 0 to {BillingOptions.MaxBatchSize}", statusCode: 400);

        await settings.SetAsync("Billing:BatchSize", $"{value}");
        return Results.NoContent();
    }

    private static IResult Control(ControlledProcess? process, string action)
    {
        if (process is null) return Results.Problem("There is no such process: /view lists them", statusCode: 404);

        switch (action)
        {
            case "start": process.Start(); break;
            case "stop": process.Stop(); break;
            case "kill": process.Kill(); break;
            case "pause" when !OperatingSystem.IsWindows(): process.Pause(); break;
            default: return Results.Problem("Use start, stop or kill. A pause needs Linux or macOS", statusCode: 400);
        }

        return Results.NoContent();
    }
}
