using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RxRaft.Hosting;
using RxRaft.TestSupport;

namespace RxRaft.Tests;

/// <summary>The application model. The script .ci/aspire really runs one.</summary>
public sealed class RaftClusterResourceTests : IDisposable
{
    private static readonly string[] Addresses = ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"];

    private readonly DirectoryInfo solution = Directory.CreateTempSubdirectory("rxraft-");
    private readonly IDistributedApplicationBuilder builder;
    private readonly IResourceBuilder<RaftClusterResource> cluster;

    public RaftClusterResourceTests()
    {
        CopyTemplate("Bank");
        CopyTemplate("Shop");
        builder = CreateBuilder();

        // begin-snippet: hosting-three-nodes-with-aspire
        var bank = builder.AddRaftCluster("bank", "../Bank/Bank.csproj");       // bank-1, bank-2 and bank-3
        builder.AddDotnetProject("shop", "../Shop/Shop.csproj").WithReference(bank).WaitFor(bank);
        // end-snippet
        cluster = bank;
        foreach (var (index, node) in bank.Resource.Nodes.Index())
        {
            var endpoint = node.GetEndpoint("raft").EndpointAnnotation;
            endpoint.AllocatedEndpoint = new(endpoint, "localhost", 7001 + index);
        }
    }

    [Fact]
    public async Task Node_gets_valid_options_of_its_own()
    {
        await using var services = new ServiceCollection().AddRaft(await GetSection("bank-2", "Raft")).Services.BuildServiceProvider();

        var options = services.GetRequiredService<IOptions<RaftOptions>>().Value;

        Assert.Equal(("bank", 2UL, Addresses[1]), (options.Cluster, options.Id, options.Listen));
        Assert.Equal(Addresses, Enumerable.Range(1, 3).Select(id => options.Peers[$"{id}"]));
        Assert.Equal(Path.Combine(builder.AppHostDirectory, "obj", "rxraft", "bank-2"), options.DataDirectory);
        Assert.True(options.IsDataDisposable);
        Assert.True(3 * options.LeadershipTransferTimeout < TimeSpan.FromSeconds(12));
    }

    [Theory]
    [InlineData("shop", "Raft")]
    [InlineData("audit", "Clusters:Bank")]
    public async Task Client_gets_all_addresses_in_its_section(string client, string path)
    {
        builder.AddDotnetProject("audit", "../Shop/Shop.csproj").WithReference(cluster, "Clusters:Bank");
        var section = await GetSection(client, path);

        var options = section.Get<RaftClientOptions>(binder => binder.ErrorOnUnknownConfiguration = true)!;

        Assert.Equal("bank", options.Cluster);
        Assert.Equal(Addresses, options.Addresses);
    }

    [Fact]
    public void Nodes_have_no_fixed_port_and_no_proxy_for_Raft() => Assert.All(cluster.Resource.Nodes, node => Assert.Equal(
        [("http", null, true), ("raft", null, false)],
        node.Annotations.OfType<EndpointAnnotation>().Select(endpoint => (endpoint.Name, endpoint.Port, endpoint.IsProxied))));

    [Fact]
    public void Replicas_are_refused() => Assert.Contains("remove WithReplicas",
        Assert.Throws<InvalidOperationException>(() => cluster.ConfigureNodes(node => node.WithReplicas(3))).Message);

    [Fact]
    public void Container_is_refused_as_a_client() =>
        Assert.Throws<ArgumentException>("client", () => builder.AddContainer("web", "image").WithReference(cluster));

    [Fact]
    public void Publishing_is_refused() =>
        Assert.Throws<NotSupportedException>(() => CreateBuilder("--operation", "publish").AddRaftCluster("bank", "../Bank/Bank.csproj"));

    public void Dispose() => solution.Delete(recursive: true);

    /// <summary>Copies the files of the template that Aspire reads before it builds a project.</summary>
    private void CopyTemplate(string name)
    {
        var template = Path.Combine(SourceTree.Root, "src", "RxRaft.Templates", "service");
        var project = solution.CreateSubdirectory(name);
        File.Copy(Path.Combine(template, "Service.1.csproj"), Path.Combine(project.FullName, $"{name}.csproj"));
        File.Copy(Path.Combine(template, "Properties", "launchSettings.json"),
            Path.Combine(project.CreateSubdirectory("Properties").FullName, "launchSettings.json"));
    }

    private IDistributedApplicationBuilder CreateBuilder(params string[] args) =>
        DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = [.. args, "--hostBuilder:reloadConfigOnChange=false"],
            ProjectDirectory = solution.CreateSubdirectory("AppHost").FullName,
            DisableDashboard = true,
        });

    /// <summary>Resolves only the variables of one section, because those of Aspire itself need a running app host.</summary>
    private async Task<IConfiguration> GetSection(string name, string path)
    {
        await using var app = builder.Build();
        var resource = builder.Resources.Single(candidate => candidate.Name == name);
        var context = new EnvironmentCallbackContext(builder.ExecutionContext, resource);
        foreach (var annotation in resource.Annotations.OfType<EnvironmentCallbackAnnotation>()) await annotation.Callback(context);

        var configuration = new ConfigurationManager();
        foreach (var (variable, value) in context.EnvironmentVariables)
        {
            var key = variable.Replace("__", ":");
            if (key.StartsWith(path, StringComparison.Ordinal))
                configuration[key] = value is IValueProvider provider ? await provider.GetValueAsync() : $"{value}";
        }

        return configuration.GetSection(path);
    }
}
