using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.FeatureManagement;
using Polly;
using Polly.CircuitBreaker;
using Polly.Registry;
using Serilog;
using Serilog.Events;

namespace RxRaft.Coordination;

/// <summary>What guides/settings.md says about the libraries that people configure with settings.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class SettingsLibraryTests : IDisposable
{
    private readonly SettingsCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Feature_flag_follows_the_cluster(bool mergesSources)
    {
        const string Flag = "feature_management:feature_flags:0";
        var client = cluster.AddClient("web", file: [$"{Flag}:id=Beta", $"{Flag}:enabled=false"], register: (services, _) => services
            .Configure<ConfigurationFeatureDefinitionProviderOptions>(options => options.CustomConfigurationMergingEnabled = mergesSources)
            .AddFeatureManagement());
        Assert.False(IsEnabled());

        cluster.Change(new SettingsChange().Set($"{Flag}:id", "Beta").Set($"{Flag}:enabled", "true"));

        Assert.True(IsEnabled());
        bool IsEnabled() => cluster.Call(client, (IFeatureManager features) => features.IsEnabledAsync("Beta"));
    }

    [Fact]
    public void Unknown_log_level_is_refused()
    {
        var client = cluster.AddClient("web", (services, all) =>
            services.AddLogging(log => log.AddConfiguration(all.GetSection("Logging"))));
        var change = new SettingsChange().Set("Logging:LogLevel:Default", "Info");

        var failure = Assert.Throws<ArgumentException>(() => cluster.Change(change, client));

        Assert.StartsWith("'Logging:LogLevel:Default' would be invalid", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Colour", true), InlineData("Limits:MaxPrice", false)]
    public void Open_circuit_survives_only_a_change_outside_the_sections_of_its_process(string key, bool staysOpen)
    {
        var client = AddPipeline([]);
        Assert.IsType<TimeoutException>(Call(client));
        Call(client);
        Assert.IsType<BrokenCircuitException>(Call(client));

        cluster.Set(key, "1");

        Assert.Equal(staysOpen, Call(client) is BrokenCircuitException);
    }

    [Fact]
    public void Polly_follows_no_reload_after_one_that_it_has_refused()
    {
        List<int> seen = [];
        Call(AddPipeline(seen));

        cluster.Set("Limits:MaxItems", "1");
        cluster.Set("Limits:MaxItems", "3");

        Assert.Equal([2, 1], seen);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Serilog_follows_only_an_override_that_its_file_has_too(bool isInFile)
    {
        const string Override = "Serilog:MinimumLevel:Override:Shop";
        var client = cluster.AddClient("web", file: isInFile ? [$"{Override}=Warning"] : [], register: (services, all) =>
            services.AddSingleton<Serilog.ILogger>(
                new LoggerConfiguration().ReadFrom.Configuration(all).CreateLogger()));

        cluster.Set(Override, "Debug");

        Assert.Equal(isInFile, cluster.Use(client, (Serilog.ILogger log) =>
            log.ForContext(Serilog.Core.Constants.SourceContextPropertyName, "Shop").IsEnabled(LogEventLevel.Debug)));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Derived_options_follow_each_change(bool usesFactory)
    {
        var client = cluster.AddClient("web", (services, _) =>
        {
            OrderLimits.Bind(services);
            services.AddOptions<OrderLimits.Uplink>().BindConfiguration("Uplink")
                .Configure<IOptionsFactory<OrderLimits>, IOptionsMonitor<OrderLimits>>((uplink, factory, monitor) =>
                    uplink.Port = (usesFactory ? factory.Create(Options.DefaultName) : monitor.CurrentValue).MaxItems);
        });
        cluster.Read<OrderLimits.Uplink>(client);

        var ports = Enumerable.Range(1, 4).Select(SetAndRead).ToList();

        Assert.Equal([1, 2, 3, 4], ports);
        int SetAndRead(int value)
        {
            cluster.Set("Limits:MaxItems", $"{value}");
            return cluster.Read<OrderLimits.Uplink>(client).Port;
        }
    }

    /// <summary>Its circuit opens after <c>MaxItems</c> failures. Polly refuses fewer than 2.</summary>
    /// <param name="seen">Gets that number each time the pipeline is built.</param>
    private SimulatedClient AddPipeline(List<int> seen) =>
        cluster.AddClient("web", file: ["Limits:MaxItems=2"], sections: ["Limits"], register: (services, _) =>
        {
            OrderLimits.Bind(services);
            services.AddResiliencePipeline("store", (pipeline, context) =>
            {
                context.EnableReloads<OrderLimits>();
                seen.Add(context.GetOptions<OrderLimits>().MaxItems);
                pipeline.AddCircuitBreaker(new() { MinimumThroughput = seen[^1], BreakDuration = TimeSpan.FromHours(1) });
            });
        });

    private Exception? Call(SimulatedClient client) => cluster.Use(client, (ResiliencePipelineProvider<string> pipelines) =>
        Record.Exception(() => pipelines.GetPipeline("store").Execute(Fail)));

    private static void Fail() => throw new TimeoutException();
}
