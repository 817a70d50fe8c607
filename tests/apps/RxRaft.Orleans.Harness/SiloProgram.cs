using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using RxRaft.Hosting;
using StackExchange.Redis;

namespace RxRaft.Orleans.Harness;

/// <summary>A silo that answers each line of its input with one of its output, logs to stderr, and stops when the input ends.</summary>
internal static class SiloProgram
{
    public static async Task RunAsync(string[] args)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = args });
        var settings = builder.Configuration;
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace).AddSimpleConsole(console =>
            (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff ")).AddFilter("Orleans", LogLevel.Warning);
        builder.UseOrleans(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Loopback, settings.GetValue<int>("SiloPort"), settings.GetValue<int>("GatewayPort"))
                .Configure<ClusterMembershipOptions>(settings.GetSection("Membership"))
                .Configure<ReminderOptions>(options => options.MinimumReminderPeriod = TimeSpan.FromSeconds(1))
                .Configure<ReminderOptions>(options => options.RefreshReminderListPeriod = TimeSpan.FromSeconds(10));
            if (settings["Redis"] is not { } redis) silo.UseRaftClustering(AddCluster(builder));
            else silo.UseRedisClustering(redis)
                .AddRedisGrainStorageAsDefault(options => options.ConfigurationOptions = ConfigurationOptions.Parse(redis));
        });

        using var host = builder.Build();
        await host.StartAsync();
        while (await Task.Run(Console.ReadLine) is { } question) Console.WriteLine(await AnswerAsync(host.Services, question));
        await host.StopAsync();
    }

    /// <summary>Adds a node if the process has an id, and otherwise a remote client.</summary>
    public static RaftBuilder AddCluster(HostApplicationBuilder builder) => builder.Configuration["Raft:Id"] is null
        ? builder.Services.AddRaftClient(builder.Configuration.GetSection("RaftClient"))
        : builder.Services.AddRaft(builder.Configuration.GetSection("Raft"));

    private static async Task<string> AnswerAsync(IServiceProvider services, string question)
    {
        if (question == "members")
            return string.Join(' ', services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values
                .Where(member => member.Status != SiloStatus.Dead).Select(member => $"{member.Name}:{member.Status}").Order());

        var calls = Task.WhenAll(Witness.GetAll(services.GetRequiredService<IGrainFactory>()).Select(grain => grain.GetActivationAsync()));
        await ((Task)calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return calls.IsCompletedSuccessfully ? string.Join(' ', await calls) : "";
    }
}
