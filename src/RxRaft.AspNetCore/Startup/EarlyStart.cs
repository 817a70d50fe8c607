using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.AspNetCore;

/// <summary>Starts the web server before the hosted services, at first only for the endpoints of operators.</summary>
/// <remarks>
/// A web application starts its server after all hosted services. If one of them waits for a quorum, as a silo does, the tool could not
/// reach the node to bring that quorum about. Requests pass the application's own middleware, so they are authorized as always.
/// </remarks>
internal sealed partial class EarlyStart(IServiceProvider services, ILogger<EarlyStart> logger) : IHostedLifecycleService, IStartupFilter
{
    private const string WebHostService = "Microsoft.AspNetCore.Hosting.GenericWebHostService";

    private static readonly Endpoint Unavailable = new(AnswerUnavailableAsync, metadata: null, "The application is starting");

    private string[] paths = [];
    private volatile bool isEarly;

    /// <summary>Adds the services once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        // Other servers are left alone: tests cast theirs to its class, and IIS has its own rules for the start.
        var server = services.Last(service => service.ServiceType == typeof(IServer));
        if (server.ImplementationType is { Name: "KestrelServerImpl" })
            services[services.IndexOf(server)] = ServiceDescriptor.Singleton<IServer>(
                provider => new StartOnceServer((IServer)ActivatorUtilities.CreateInstance(provider, server.ImplementationType)));
        if (services.Any(service => service.ServiceType == typeof(EarlyStart))) return;

        services.AddSingleton<EarlyStart>()
            .AddSingleton<IStartupFilter>(provider => provider.GetRequiredService<EarlyStart>());

        // First, because the settings wait for a quorum in the same phase of the start.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, EarlyStart>(provider => provider.GetRequiredService<EarlyStart>()));
    }

    /// <summary>Lets endpoints below a path answer during the start. Call it before the host starts.</summary>
    public void Allow(string path, IEndpointConventionBuilder endpoints)
    {
        paths = [.. paths, $"/{path.Trim('/')}".TrimEnd('/') + "/"];
        endpoints.WithMetadata(this);
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (paths.Length == 0) return Task.CompletedTask;
        if (services.GetRequiredService<IServer>() is not StartOnceServer)
        {
            LogOtherServer();
            return Task.CompletedTask;
        }

        isEarly = true;
        return services.GetServices<IHostedService>().First(service => service.GetType().FullName == WebHostService)
            .StartAsync(cancellationToken);
    }

    /// <summary>Runs within each start of the web host, just before it starts the server.</summary>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        // The second start is the usual one, and the server keeps the pipeline that it has.
        if (services.GetRequiredService<IServer>() is StartOnceServer { HasBegun: true }) isEarly = false;
        else next(isEarly ? app.Use(FilterAsync) : app);
    };

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static Task AnswerUnavailableAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsync(Unavailable.DisplayName!, context.RequestAborted);
    }

    /// <remarks>A group of routes or a path base may come before the path of the endpoints, so only the routing can decide.</remarks>
    private Task FilterAsync(HttpContext context, RequestDelegate next)
    {
        if (!isEarly) return next(context);
        if (!paths.Any(path => $"{context.Request.Path}/".Contains(path, StringComparison.OrdinalIgnoreCase)))
            return AnswerUnavailableAsync(context);

        context.Features.Set<IEndpointFeature>(new OperatorEndpointFeature());
        return next(context);
    }

    [LoggerMessage(2, LogLevel.Warning, "The endpoints for operators do not answer until the application has started, because the server "
        + "is not Kestrel, or UseKestrel was called after UseRaftEarlyStart")]
    private partial void LogOtherServer();

    /// <summary>Holds the result of the routing, and replaces it if it is an endpoint of the application.</summary>
    private sealed class OperatorEndpointFeature : IEndpointFeature
    {
        public Endpoint? Endpoint
        {
            get;
            set => field = value is null || value.Metadata.GetMetadata<EarlyStart>() is not null ? value : Unavailable;
        }
    }
}
