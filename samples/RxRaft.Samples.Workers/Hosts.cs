using System.Net;
using RxRaft.Hosting;

namespace Workers;

/// <summary>The two kinds of process: three nodes, and any number of workers. The tests use the same registrations.</summary>
internal static class Hosts
{
    /// <summary>Shorter than the default of 10 s, so that you wait less after a kill.</summary>
    public static readonly LeaseOptions Leases = new() { Lifetime = TimeSpan.FromSeconds(6) };

    public static void AddNode(this IServiceCollection services, IConfiguration section) =>
        services.AddRaft(section).AddWorkers().AddLocks().AddSettings();

    public static void AddWorker(this IServiceCollection services, IConfiguration section, string name)
    {
        services.AddRaftClient(section).AddWorkers(Leases).AddLocks(Leases).AddSettings();
        services.AddJobOptions();
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<QueueWorker>(provider, name));
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<Reporter>(provider, name));
    }

    public static void AddJobOptions(this IServiceCollection services) =>
        services.AddOptions<JobOptions>().BindConfiguration("Jobs").ValidateDataAnnotations();

    public static IHost CreateNode(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddNode(builder.Configuration.GetSection("Raft"));
        builder.UseRaftEarlyStart();        // the host waits for the settings, and operators must reach it without a quorum

        // Only for a trial on this machine. The sample RxRaft.Samples.FeatureFlags shows how to authenticate operators.
        builder.Services.AddAuthorizationBuilder().AddPolicy("local", policy => policy.RequireAssertion(context =>
            context.Resource is HttpContext { Connection.RemoteIpAddress: { } caller } && IPAddress.IsLoopback(caller)));

        var app = builder.Build();
        app.MapRaft(new() { OperatorPolicy = "local" });
        app.MapRaftDashboard(new() { OperatorPolicy = "local" });
        return app;
    }

    public static IHost CreateWorker(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        var database = builder.Configuration["Database"] ?? "jobs.db";
        builder.Services.AddSingleton(_ => new JobTable(database));
        builder.Services.AddWorker(builder.Configuration.GetSection("Raft"), builder.Configuration["Name"] ?? Environment.MachineName);
        return builder.Build();
    }

    public static async Task RunAsync(IHost host)
    {
        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        try
        {
            await host.RunAsync(CancellationToken.None);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The process was stopped while it waited for the settings.
        }
    }
}
