using Microsoft.EntityFrameworkCore;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace Workers;

/// <summary>The two kinds of process: three nodes, and any number of workers. The tests use the same registrations.</summary>
internal static class Hosts
{
    /// <summary>Shorter than the default of 10 s, so that you wait less after a kill.</summary>
    public static readonly LeaseOptions Leases = new() { Lifetime = TimeSpan.FromSeconds(6) };

    public static void AddNode(this IServiceCollection services, IConfiguration section) =>
        services.AddRaft(section).AddWorkers().AddLocks().AddSettings().AddOperatorServer();

    public static void AddWorker(this IServiceCollection services, IConfiguration section, string name)
    {
        services.AddRaftClient(section).AddWorkers(Leases).AddLocks(Leases).AddSettings()
            .AddJob<Cleanup>("cleanup", "* * * * *");
        services.AddBillingOptions();
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<QueueWorker>(provider, name));
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<Reporter>(provider, name));
    }

    public static void AddBillingOptions(this IServiceCollection services) =>
        services.AddOptions<BillingOptions>().BindConfiguration("Billing").ValidateDataAnnotations();

    public static void AddDatabase(this IServiceCollection services, IConfiguration settings) =>
        services.AddDbContextFactory<BillingDb>(options =>
        {
            if (settings["Postgres"] is { } connection) options.UseNpgsql(connection);
            else options.UseSqlite($"Data Source={settings["Database"]};Pooling=false");
        });

    public static IHost CreateNode(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddNode(builder.Configuration.GetSection("Raft"));
        return builder.Build();
    }

    public static IHost CreateWorker(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddDatabase(builder.Configuration);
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
