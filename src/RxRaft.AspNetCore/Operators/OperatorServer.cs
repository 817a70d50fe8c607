using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RxRaft.Transport;

namespace RxRaft.AspNetCore;

/// <summary>A web application of its own for operators and probes. It starts before the node, and stops after it.</summary>
/// <remarks>A further listener in the application's Kestrel would switch off its <c>Urls</c>, and would need its middleware.</remarks>
internal sealed partial class OperatorServer(
    IServiceProvider services, IOptions<RaftOptions> options, RaftHost host, IHostApplicationLifetime lifetime,
    HealthCheckService health, ILoggerFactory loggers)
    : IHostedLifecycleService, IAsyncDisposable
{
    private const string Policy = "operators";
    private const int PortOffset = 1_000, ReadBufferBytes = 64 << 10;

    private readonly ILogger logger = loggers.CreateExceptionSafeLogger(LogMessages.HostingCategory);
    private WebApplication? app;

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (services.GetRequiredService<INodeEnvironment>() is not SystemEnvironment) return;

        var isDevelopment = services.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        var authentication = new OperatorAuthentication(options.Value, host, new(loggers), isDevelopment);
        app = Build(authentication);
        app.MapGet("/live", CheckLivenessAsync);
        app.MapGet("/ready", CheckReadinessAsync);
        app.MapGet("/can-stop", CheckStopAsync);

        // The filter explains a refusal. The policy is what MapRaft demands.
        var restricted = app.MapGroup("").AddEndpointFilter(authentication);
        restricted.MapRaft(new() { OperatorPolicy = Policy, StatusPolicy = Policy });
        restricted.MapRaftDashboard(new() { OperatorPolicy = Policy, StatusPolicy = Policy });

        await app.StartAsync(cancellationToken).ConfigureAwait(false);
        var url = app.Urls.First();
        LogListening(url);
    }

    /// <remarks>A decorator of hosted services hides <see cref="StartingAsync"/> from the host.</remarks>
    public Task StartAsync(CancellationToken cancellationToken) => app is null ? StartingAsync(cancellationToken) : Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => app?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => app?.DisposeAsync() ?? default;

    private static IResult Answer(bool isGood) => Results.StatusCode(isGood ? 200 : 503);

    private WebApplication Build(OperatorAuthentication authentication)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = Environments.Production });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(GetAddress(), listener =>
        {
            listener.Use(next => new ConnectionLimit(next).ServeAsync);
            if (options.Value.Tls is null) return;

            listener.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = authentication.CreateHandshakeAsync });
        })).UseSockets(sockets => sockets.MaxReadBufferSize = ReadBufferBytes);

        // Kestrel would log each probe. Its errors still reach the log of the application.
        builder.Logging.AddProvider(new ParentLoggers(loggers)).AddFilter("Microsoft", LogLevel.Warning);
        if (services.GetService<RaftSettings>() is { } settings) builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>()
            .Configure<HostOptions>(own => own.ShutdownTimeout = TimeSpan.FromSeconds(1))
            .AddSingleton(services.GetRequiredService<RaftOperations>().WithoutStart())
            .AddSingleton(services.GetRequiredService<HostedOperators>())
            .AddSingleton(services.GetRequiredService<NodeHistory>())
            .AddRoutingCore()
            .AddAuthorizationBuilder().AddPolicy(Policy, policy => policy.RequireAuthenticatedUser());
        return builder.Build();
    }

    private IPEndPoint GetAddress()
    {
        if (options.Value.OperatorListen is { } address) return (IPEndPoint)PeerAddress.Parse(address)!;

        var node = (IPEndPoint)PeerAddress.Parse(options.Value.Listen)!;
        return node.Port + PortOffset <= IPEndPoint.MaxPort
            ? new(node.Address, node.Port == 0 ? 0 : node.Port + PortOffset)
            : throw new ArgumentException($"Raft: the port of Listen is too high to add {PortOffset}: set OperatorListen");
    }

    private async Task<IResult> CheckLivenessAsync(CancellationToken aborted) =>
        Answer(host.Running?.Node.Completion.IsCompleted != true && await PassesAsync("live", aborted).ConfigureAwait(false));

    private async Task<IResult> CheckReadinessAsync(CancellationToken aborted) =>
        Answer(await PassesAsync("ready", aborted).ConfigureAwait(false) && lifetime.ApplicationStarted.IsCancellationRequested);

    private async Task<bool> PassesAsync(string tag, CancellationToken aborted) =>
        (await health.CheckHealthAsync(check => check.Tags.Contains(tag), aborted).ConfigureAwait(false)).Status != HealthStatus.Unhealthy;

    private async Task<IResult> CheckStopAsync(string? wait, HttpContext http, CancellationToken aborted)
    {
        try
        {
            var endpoints = new RaftEndpoints(services.GetRequiredService<RaftOperations>().WithoutStart());
            await endpoints.CheckStop(node: null, wait, http, aborted).ConfigureAwait(false);
            return Answer(isGood: true);
        }
        catch (RaftRequestException)
        {
            return Answer(isGood: false);
        }
        catch (BadHttpRequestException failure)
        {
            return Problems.Create(failure.StatusCode, failure.Message);
        }
    }

    [LoggerMessage(87, LogLevel.Information, "Operators reach this node at {Url}", EventName = "OperatorServerStarted")]
    private partial void LogListening(string url);

    /// <summary>Only the application reacts to SIGTERM.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class ParentLoggers(ILoggerFactory parent) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => parent.CreateLogger(categoryName);

        public void Dispose() { }
    }
}
