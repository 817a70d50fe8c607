using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>When the options of a process show the settings: from its start, and after its own change.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class SettingsVisibilityTests : IDisposable
{
    private const string MaxItems = "Limits:MaxItems";

    private SettingsCluster? cluster;

    private SettingsCluster Cluster => cluster ??= new(OrderLimits.Bind);

    public void Dispose() => cluster?.Dispose();

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Options_that_a_constructor_has_read_have_the_settings_when_the_services_start(bool followsConfiguration)
    {
        Cluster.Change(new SettingsChange().Set(MaxItems, "10").Set("Limits:Partners:1", "initech"));

        var client = Cluster.AddClient("web", file: ["Limits:MaxItems=7", "Limits:Partners:0=acme"], register: (services, configuration) =>
        {
            AddReaderFirst(services);
            if (followsConfiguration) OrderLimits.Bind(services);
            else services.Configure<OrderLimits>(limits => configuration.Bind("Limits", limits));
        });

        var (reader, limits) = (GetReader(client), GetLimits(client));
        Assert.Equal((7, 10, 10), (reader.InConstructor, reader.AtStart, limits.MaxItems));
        Assert.Equal(["acme", "initech"], limits.Partners);
    }

    [Fact]
    public void Options_that_are_derived_from_early_ones_get_the_settings_too()
    {
        Cluster.Set("Uplink:Port", "10");

        var client = Cluster.AddClient("web", (services, _) =>
        {
            AddReaderFirst(services).AddOptions<OrderLimits.Uplink>().BindConfiguration("Uplink");
            services.AddOptions<OrderLimits>().Configure<IOptions<OrderLimits.Uplink>>((own, uplink) => own.MaxItems = uplink.Value.Port);
        });

        Assert.Equal((443, 10), (GetReader(client).InConstructor, GetReader(client).AtStart));
    }

    [Fact]
    public void Early_options_that_read_no_setting_are_created_only_once()
    {
        Cluster.Set("Colour", "green");
        var count = 0;

        var client = Cluster.AddClient("web", (services, configuration) =>
            AddReaderFirst(services).Configure<OrderLimits>(limits => limits.MaxItems = ++count + configuration.GetValue<int>("Other")));

        Assert.Equal((1, 1), (GetLimits(client).MaxItems, count));
    }

    [Fact]
    public void Settings_that_arrive_after_the_start_change_no_instance_that_is_in_use()
    {
        Cluster.Set(MaxItems, "10");
        var nodes = Cluster.Cluster.Nodes.ToList();
        nodes.ForEach(Cluster.Cluster.KillProcess);
        var client = Cluster.AddClient("web", (services, _) => OrderLimits.Bind(AddReaderFirst(services)), startTimeout: TimeSpan.Zero);
        Cluster.Advance(5);

        nodes.ForEach(Cluster.Cluster.Restart);
        Cluster.Advance(20);

        Assert.Equal((5, 10), (GetReader(client).Limits.MaxItems, GetLimits(client).MaxItems));
    }

    [Fact]
    public void Settings_override_a_source_that_is_added_after_the_first_options_were_read()
    {
        Cluster.Set(MaxItems, "10");

        var client = Cluster.AddClient("web", (services, configuration) => services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(
            provider =>
            {
                var reader = new Reader(provider.GetRequiredService<IOptions<OrderLimits>>());
                ((IConfigurationManager)configuration).AddInMemoryCollection([new(MaxItems, "7")]);
                return reader;
            })));

        Assert.Equal("10", Cluster.Use(client, (IConfiguration configuration) => configuration[MaxItems]));
    }

    [Fact]
    public void Node_keeps_its_own_options_whatever_section_they_come_from()
    {
        cluster = new(services => services.AddOptions<RaftOptions>().Configure<IConfiguration>((options, configuration) =>
            options.StopHostOnFailure = configuration.GetValue<bool>("Node:Stop")));
        var node = Cluster.Follower;
        Cluster.Set("Node:Stop", "true");

        Cluster.Cluster.KillProcess(node);
        Cluster.Cluster.Restart(node);
        Cluster.Advance(5);

        Assert.False(Cluster.Use(node, (IOptions<RaftOptions> options) => options.Value.StopHostOnFailure));
    }

    [Theory]
    [InlineData("leader"), InlineData("follower"), InlineData("client")]
    public void Process_reads_its_own_change(string role)
    {
        object process = role switch
        {
            "leader" => Cluster.Leader,
            "follower" => Cluster.Follower,
            _ => Cluster.AddClient("web", (services, _) => OrderLimits.Bind(services)),
        };

        foreach (var value in Enumerable.Range(10, 10))
            Assert.Equal(value, Cluster.Call(process, (IServiceProvider services) => SetAndReadAsync(services, value)));
    }

    [Fact]
    public void Process_reads_a_value_that_another_one_has_set_at_the_same_time()
    {
        var names = Enumerable.Range(1, 3).Select(id => $"web{id}").ToList();
        var clients = names.ConvertAll(name => Cluster.AddClient(name, (services, _) => OrderLimits.Bind(services)));

        foreach (var value in Enumerable.Range(10, 10))
        {
            var reads = clients.ConvertAll(client => Cluster.Use(client, (IServiceProvider services) => SetAndReadAsync(services, value)));
            Assert.All(reads, read => Assert.Equal(value, Cluster.Cluster.Await(read)));
        }
    }

    [Fact]
    public void Process_that_ignores_the_settings_can_correct_them()
    {
        var client = Cluster.AddClient("web", file: ["RaftSettings:Ignore=\"true\"\r"]);

        Cluster.Change(new SettingsChange().Set(MaxItems, "10"), client);

        Assert.Equal("10", Cluster.State.Values[MaxItems]);
    }

    [Fact]
    public void Listener_does_not_wait_for_its_own_return()
    {
        var leader = Cluster.Leader;
        var progress = Cluster.Use(leader, (SettingsProgress service) => service);
        bool? canWaitInListener = null;
        Cluster.Use(leader, (IOptionsMonitor<OrderLimits> monitor) => monitor.OnChange(_ => canWaitInListener = progress.CanWait));

        Cluster.Set(MaxItems, "10");

        Assert.Equal((false, true), (canWaitInListener, progress.CanWait));
    }

    [Fact]
    public void Change_that_does_not_arrive_is_not_reported_as_readable()
    {
        var wait = Cluster.Use(Cluster.Leader, (SettingsProgress progress) => progress.WaitAsync(revision: 1, CancellationToken.None));

        Cluster.Advance(11);

        Assert.Equal(RequestFailure.Unknown, Assert.IsType<RaftRequestException>(wait.Exception?.InnerException).Failure);
    }

    private static async Task<int> SetAndReadAsync(IServiceProvider services, int value)
    {
        await services.GetRequiredService<RaftSettings>().SetAsync(MaxItems, $"{value}");
        return services.GetRequiredService<IOptionsMonitor<OrderLimits>>().CurrentValue.MaxItems;
    }

    /// <summary>Adds a hosted service that is created before those of RxRaft.</summary>
    private static IServiceCollection AddReaderFirst(IServiceCollection services)
    {
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => provider.GetRequiredService<Reader>()));
        return services.AddSingleton<Reader>();
    }

    private Reader GetReader(object process) => Cluster.Use(process, (Reader reader) => reader);

    private OrderLimits GetLimits(object process) => Cluster.Use(process, (IOptions<OrderLimits> options) => options.Value);

    private sealed class Reader(IOptions<OrderLimits> options) : IHostedService
    {
        public OrderLimits Limits { get; } = options.Value;

        public int InConstructor { get; } = options.Value.MaxItems;

        public int AtStart { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            AtStart = Limits.MaxItems;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
