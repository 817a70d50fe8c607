using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>Singleton services in real hosts: mistakes at the start, and the processes that must not exit.</summary>
public sealed class RealHostTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly TaskCompletionSource<CancellationToken> started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Lost_lease_means_nothing_with_a_local_voter()
    {
        using var host = Build("Development", services =>
            services.AddRaftClient(_ => { }).AddSingletonService<Service>(OnLeaseLost.Exit, "s"));
        var stoppingToken = await StartAsync(host);
        var tokens = host.Services.GetRequiredService<RaftWorkers>().ObserveOwners("service:s").SelectMany(owners => owners);
        var first = await tokens.FirstAsync();

        LoseLease(host);
        await tokens.FirstAsync(owner => owner.FencingToken > first.FencingToken).Timeout(MaxWait);

        Assert.False(stoppingToken.IsCancellationRequested);
        await host.StopAsync();
        Assert.True(stoppingToken.IsCancellationRequested);
    }

    [Fact]
    public async Task Lost_lease_stops_only_the_host_after_a_test_helper()
    {
        using var voter = Build("Development", services => services.AddRaft(_ => { }).AddWorkers());
        await voter.StartAsync();
        using var host = Build("Testing", services =>
            services.AddRaftClient(_ => { }).AddSingletonService<Service>(OnLeaseLost.Exit, "shop")
                .Services.ConnectRaftClientsTo(voter.Services));
        var stoppingToken = await StartAsync(host);

        LoseLease(host);
        await host.WaitForShutdownAsync().WaitAsync(MaxWait);

        Assert.True(stoppingToken.IsCancellationRequested);
    }

    [Fact]
    public void Host_without_its_hosted_services_needs_no_cluster()
    {
        using var host = Build("Testing", services =>
            services.AddRaftClient(_ => { }).AddSingletonService<Service>(OnLeaseLost.Exit, "shop").Services.RemoveAll<IHostedService>());

        Assert.Null(Record.Exception(host.Start));
    }

    [Fact]
    public void Program_that_removes_its_background_services_needs_no_singleton_service_or_job()
    {
        using var host = Build("Development", services =>
        {
            services.AddRaftClient(_ => { }).AddSingletonService<Hasty>(OnLeaseLost.Exit, "shop").AddJob<Unresolvable>("job", "@daily");
            foreach (var hosted in FindBackgroundServices(services)) services.Remove(hosted);
        });

        Assert.Null(Record.Exception(host.Start));
    }

    [Fact]
    public async Task Singleton_service_starts_if_only_another_one_is_removed()
    {
        using var host = Build("Development", services =>
        {
            services.AddRaftClient(_ => { }).AddSingletonService<Hasty>(OnLeaseLost.Exit, "a")
                .AddSingletonService<Service>(OnLeaseLost.Exit, "b");
            services.Remove(FindBackgroundServices(services)[0]);
        });

        Assert.False((await StartAsync(host)).IsCancellationRequested);
        await host.StopAsync();
    }

    [Fact]
    public void Voter_refuses_the_exit() => AssertRefused("Move the service to a program with AddRaftClient", services =>
        services.AddRaft(_ => { }).AddSingletonService<Service>(OnLeaseLost.Exit, "shop"));

    [Fact]
    public void Choice_has_no_default() =>
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRaftClient(_ => { })
            .AddSingletonService<Service>(default, "shop"));

    [Fact]
    public void Services_with_one_name_must_make_the_same_choice() => AssertRefused("give one a name of its own", services =>
        services.AddRaftClient(_ => { }).AddSingletonService<Service>(OnLeaseLost.Exit, "shop")
            .AddSingletonService<Hasty>(OnLeaseLost.Restart, "shop"));

    [Fact]
    public void Singleton_service_must_not_be_hosted_too() => AssertRefused("within AddSingletonServices", services =>
        services.AddHostedService<Service>().AddRaftClient(_ => { }).AddSingletonService<Service>(OnLeaseLost.Exit, "shop"));

    [Fact]
    public void Library_with_a_factory_must_not_be_added_outside_the_function_too() => AssertRefused("and nowhere else", services =>
    {
        AddLibrary(services);
        services.AddRaftClient(_ => { }).AddSingletonServices(OnLeaseLost.Exit, AddLibrary, "shop");

        void AddLibrary(IServiceCollection all) => all.AddSingleton<IHostedService>(_ => new Service(started));
    });

    [Fact]
    public void Library_must_not_be_taken_over_twice()
    {
        var raft = new ServiceCollection().AddRaftClient(_ => { }).AddSingletonServices(OnLeaseLost.Exit, AddLibrary, "shop");

        Assert.Contains("earlier registration", Assert.Throws<ArgumentException>(AddAgain).Message);

        void AddAgain() => raft.AddSingletonServices(OnLeaseLost.Exit, AddLibrary, "shop");
        void AddLibrary(IServiceCollection all) => all.AddHostedService(_ => new Service(started));
    }

    [Theory]
    [InlineData("nothing", "adds no hosted service")]
    [InlineData("factory", "pass OnLeaseLost.Exit")]
    [InlineData("RxRaft", "a hosted service of RxRaft")]
    public void Function_for_a_library_must_add_services_that_fit(string added, string problem)
    {
        var raft = new ServiceCollection().AddRaftClient(_ => { });

        var refusal = Assert.Throws<ArgumentException>(() => raft.AddSingletonServices(OnLeaseLost.Restart, services =>
        {
            if (added == "factory") services.AddHostedService(_ => new Service(started));
            if (added == "RxRaft") raft.AddSingletonService<Service>(OnLeaseLost.Restart, "shop");
        }, "shop"));

        Assert.Contains(problem, refusal.Message);
    }

    [Fact]
    public void Service_needs_a_name() => Assert.Throws<ArgumentException>(() =>
        new ServiceCollection().AddRaftClient(_ => { }).AddSingletonService<Service>(OnLeaseLost.Restart, name: null!));

    [Fact]
    public void Constructor_gets_no_fencing_token() => AssertRefused("read it in StartAsync or ExecuteAsync", services =>
        services.AddRaftClient(_ => { }).AddSingletonService<Hasty>(OnLeaseLost.Exit, "shop"));

    [Fact]
    public void Leader_service_must_not_be_hosted_too() => AssertRefused("remove AddHostedService<Service>", services =>
        services.AddHostedService<Service>().AddRaft(_ => { }).AddLeaderService<Service>());

    [Fact]
    public void Leader_service_needs_a_new_instance_for_each_run() => AssertRefused("remove AddSingleton<Service>", services =>
        services.AddSingleton<Service>().AddRaft(_ => { }).AddLeaderService<Service>());

    private static void LoseLease(IHost host)
    {
        var keeper = host.Services.GetRequiredKeyedService<LeaseKeeper>("workers");
        keeper.Step(new LeaseInput.Ended(((LocalLease)keeper.Schedule.Lease).Number, "the process was paused"));
    }

    private static ServiceDescriptor[] FindBackgroundServices(IServiceCollection services) =>
    [
        .. services.Where(one => one.ServiceType == typeof(IHostedService))
            .Where(one => one.ImplementationType?.IsSubclassOf(typeof(BackgroundService)) == true),
    ];

    private void AssertRefused(string remedy, Action<IServiceCollection> register)
    {
        using var host = Build("Development", register);

        Assert.Contains(remedy, Assert.Throws<InvalidOperationException>(host.Start).Message);
    }

    private async Task<CancellationToken> StartAsync(IHost host)
    {
        await host.StartAsync();
        return await started.Task.WaitAsync(MaxWait);
    }

    private IHost Build(string environment, Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        register(builder.Services.AddSingleton(started));
        return builder.Build();
    }

    private sealed class Service(TaskCompletionSource<CancellationToken> started) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            started.SetResult(stoppingToken);
            return Task.CompletedTask;
        }
    }

    /// <summary>A host that has this job does not start, because it has no such dependency.</summary>
    private sealed class Unresolvable(Uri address) : IScheduledJob
    {
        public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken) => Task.FromResult(address);
    }

    private sealed class Hasty(WorkContext work) : BackgroundService
    {
        private readonly long token = work.FencingToken;

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.FromResult(token);
    }
}
