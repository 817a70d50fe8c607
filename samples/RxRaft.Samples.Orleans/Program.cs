using System.Net;
using Counters;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

// appsettings.json names the voters, for the silos and for the client.
var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { Args = args, ContentRootPath = AppContext.BaseDirectory });
var raft = builder.Configuration["Raft:Id"] is null
    ? builder.Services.AddRaftClient(builder.Configuration.GetSection("RaftClient"))
    : builder.Services.AddRaft(builder.Configuration.GetSection("Raft"));

if (builder.Configuration.GetValue<int?>("Silo") is { } number)
{
    builder.UseOrleans(silo => silo
        .Configure<SiloOptions>(options => options.SiloName = $"silo{number}")
        .ConfigureEndpoints(IPAddress.Loopback, siloPort: 7410 + number, gatewayPort: 7420 + number)
        .Configure<ClusterMembershipOptions>(options => options.ProbeTimeout = TimeSpan.FromSeconds(1))     // notices a crash sooner
        .UseRaftClustering(raft));
    await builder.Build().RunAsync();
    return;
}

builder.UseOrleansClient(client => client
    .Configure<ClientMessagingOptions>(options => options.ResponseTimeout = TimeSpan.FromSeconds(5))
    .UseRaftClustering(raft));
using var host = builder.Build();
var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
await using var silos = new LocalSilos(count: 3, builder.Configuration["Data"]);
try
{
    await host.StartAsync(stopping);                // waits for a quorum and the first silo
    var counter = host.Services.GetRequiredService<IGrainFactory>().GetGrain<ICounter>("visits");
    using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
    while (await timer.WaitForNextTickAsync(stopping))
    {
        try
        {
            var (value, silo) = await counter.IncrementAsync();
            Console.WriteLine($"{DateTime.Now:T}  {value} on {silo}. Try: kill -9 {silos.GetProcessId(silo)}");
        }
        catch (Exception failure) when (failure is OrleansException or TimeoutException)
        {
            Console.WriteLine($"{DateTime.Now:T}  unavailable: {failure.GetType().Name}");
        }
    }
}
catch (OperationCanceledException) when (stopping.IsCancellationRequested)
{
    Console.WriteLine("Stopped.");
}
