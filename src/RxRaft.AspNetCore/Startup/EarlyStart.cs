using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.AspNetCore;

/// <summary>Starts the web server before its turn if the start of the host takes long, for the endpoints of operators only.</summary>
/// <remarks>
/// A web application starts its server after all hosted services. If one of them waits for a quorum, as a silo does, the tool could not
/// reach the node to bring that quorum about. Requests pass the application's own middleware, so they are authorized as always.
/// </remarks>
internal sealed partial class EarlyStart(IServiceProvider services, ILogger<EarlyStart> logger)
    : IHostedLifecycleService, IStartupFilter, IDisposable
{
    private const string WebHostService = "Microsoft.AspNetCore.Hosting.GenericWebHostService";

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private string[] paths = [];
    private Timer? timer;
    private bool isStartingEarly, hasEnded;
    private volatile bool isServersTurn;

    private StartOnceServer? Server => services.GetRequiredService<IServer>() as StartOnceServer;

    /// <summary>Adds the services once. <see cref="WebIntegration"/> calls this by its name.</summary>
    public static void AddTo(IServiceCollection services)
    {
        // Other servers are left alone: tests cast theirs to its class, and IIS has its own rules for the start.
        var server = services.Last(service => service.ServiceType == typeof(IServer));
        if (server.ImplementationType is not { Name: "KestrelServerImpl" } kestrel) return;

        services[services.IndexOf(server)] = ServiceDescriptor.Singleton<IServer>(
            provider => new StartOnceServer((IServer)ActivatorUtilities.CreateInstance(provider, kestrel)));
        if (services.Any(service => service.ServiceType == typeof(EarlyStart))) return;

        services.AddSingleton<EarlyStart>()
            .AddSingleton<IStartupFilter>(provider => provider.GetRequiredService<EarlyStart>())
            .AddHostedService(provider => provider.GetRequiredService<EarlyStart>());
    }

    /// <summary>Lets the requests below a path through during the start. Call it before the host starts.</summary>
    public void Allow(string path) => paths = [.. paths, $"/{path.Trim('/')}".TrimEnd('/') + "/"];

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (paths.Length > 0) timer = new(state => _ = StartServerAsync(), null, Delay, Timeout.InfiniteTimeSpan);
        return Task.CompletedTask;
    }

    /// <summary>Runs within each start of the web host, just before it starts the server.</summary>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        lock (gate)
        {
            if (isStartingEarly) app.Use(FilterAsync);
            else isServersTurn = true;

            // After an early start, the server keeps the pipeline that it has.
            if (Server is not { HasBegun: true }) next(app);
        }
    };

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        lock (gate) hasEnded = true;
        timer?.Dispose();
    }

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task StartServerAsync()
    {
        try
        {
            await BeginStart().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            LogFailure(failure, failure.Message);       // a cause that lasts also ends the host's own start of the server
        }
    }

    /// <remarks>The web host builds the pipeline and calls the server before its first wait, and so within the lock.</remarks>
    private Task BeginStart()
    {
        lock (gate)
        {
            if (isServersTurn || hasEnded) return Task.CompletedTask;
            if (Server is null) throw new InvalidOperationException("The server was replaced: call UseKestrel before you add RxRaft");

            LogEarlyStart(string.Join(", ", paths.Distinct()));
            var webHost = services.GetServices<IHostedService>().First(service => service.GetType().FullName == WebHostService);
            isStartingEarly = true;
            var start = webHost.StartAsync(CancellationToken.None);
            isStartingEarly = false;
            return start;
        }
    }

    /// <remarks>A group of routes or a path base may come before the path of the endpoints.</remarks>
    private Task FilterAsync(HttpContext context, RequestDelegate next)
    {
        if (isServersTurn || paths.Any(path => $"{context.Request.Path}/".Contains(path, StringComparison.OrdinalIgnoreCase)))
            return next(context);

        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsync("The application is starting", context.RequestAborted);
    }

    [LoggerMessage(2, LogLevel.Information, "The application is still starting, so its web server starts early, only for {Paths}")]
    private partial void LogEarlyStart(string paths);

    [LoggerMessage(3, LogLevel.Warning, "The endpoints for operators do not answer until the application has started: {Problem}")]
    private partial void LogFailure(Exception failure, string problem);
}
