using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using Examples.Composing;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;

namespace Examples;

public sealed class WebApplicationFactoryExamples
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task One_line_replaces_the_settings_of_production()
    {
        // begin-snippet: testing-webapplicationfactory
        using var factory = new WebApplicationFactory<Program>()
            .WithWebHostBuilder(web => web.ConfigureTestServices(services => services.UseInMemoryRaft()));

        var response = await factory.CreateClient().PostAsJsonAsync("/transfers", new Transfer("ada", "bob", 30));
        Assert.Equal("70", await response.Content.ReadAsStringAsync());
        // end-snippet
    }

    [Fact]
    public async Task Parallel_factories_share_nothing()
    {
        await using var first = CreateFactory();
        await using var second = CreateFactory();

        var tickets = await Task.WhenAll(Task.Run(() => DrawTicket(first.Services)), Task.Run(() => DrawTicket(second.Services)));

        Assert.Equal([1, 1], tickets);
    }

    [Fact]
    public async Task Synchronous_disposal_stops_a_node_with_leader_work()
    {
        var factory = CreateFactory();
        var node = factory.Services.GetRequiredService<IRaftNode>();
        var working = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var work = node.WhileLeader(run => Observable.Never<WorkContext>().StartWith(run)).Do(_ => working.TrySetResult()).ToTask();
        await working.Task.WaitAsync(MaxWait);

        factory.Dispose();

        Assert.True(node.Role.ToTask().IsCompletedSuccessfully);
        await work.WaitAsync(MaxWait);
    }

    [Fact]
    public async Task Client_uses_the_node_of_another_application()
    {
        await using var factory = CreateFactory();
        var section = new ConfigurationBuilder()
            .AddCommandLine(["Cluster=bank", "Addresses:0=192.0.2.1:7000", "Tls:CertificatePath=missing.pem"]).Build();
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaftClient(section).AddStateMachine(new Tickets());
        builder.Services.ConnectRaftClientsTo(factory.Services);
        using var client = builder.Build();

        Assert.Equal(1, await DrawTicket(client.Services));
        Assert.Equal(2, await DrawTicket(factory.Services));
    }

    [Fact]
    public void Application_without_a_node_or_a_client_is_refused()
    {
        var services = new ServiceCollection();

        var refusal = Assert.Throws<InvalidOperationException>(services.UseInMemoryRaft);

        Assert.Contains("after AddRaft or AddRaftClient", refusal.Message);
    }

    private static WebApplicationFactory<Program> CreateFactory() => new WebApplicationFactory<Program>()
        .WithWebHostBuilder(web => web.UseEnvironment("Testing").ConfigureTestServices(services => services.UseInMemoryRaft()));

    private static Task<int> DrawTicket(IServiceProvider services) =>
        services.GetRequiredService<IRaftClient<int>>().ProposeAsync(new Draw());

    internal sealed class Tickets : RaftStateMachine<int>
    {
        public override string Name => "tickets";

        public override int InitialState => 0;
    }

    [RaftCommand("draw")]
    private sealed record Draw : ICommand<int, int>
    {
        public (int, int) Apply(int last, ApplyContext context) => (last + 1, last + 1);
    }
}
