using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Invalid options are reported with their names and values before anything is started.</summary>
public sealed class RaftOptionsValidatorTests
{
    [Theory]
    [InlineData("Cluster", "", "Cluster is '': A cluster name must have 1 to 64 characters; '' has 0")]
    [InlineData("Cluster", "a b",
        "Cluster is 'a b': A cluster name may contain only ASCII letters, digits, '.', '-' and '_'; 'a b' contains ' '")]
    [InlineData("Id", null, "Id is missing: set it or IdFromHostName")]
    [InlineData("Id", "4", "This node is S4, which is not a member of the cluster (voters S1 S2)")]
    [InlineData("IdFromHostName", "true", "Id is 1, and IdFromHostName is set: use only one of them")]
    [InlineData("Listen", null, "Listen is '': it must be an IP address, a colon and a port, such as 0.0.0.0:7000")]
    [InlineData("Listen", "127.0.0.1", "Listen is '127.0.0.1': it must be an IP address, a colon and a port")]
    [InlineData("Listen", "kv-0:7000", "Listen is 'kv-0:7000': it must be an IP address, a colon and a port")]
    [InlineData("Listen", "10.0.0.1:7000", "Listen is 10.0.0.1:7000: without Tls it must be a loopback address")]
    [InlineData("Peers:2", "localhost", "Peers:2 is 'localhost': it must be a host or an IP address, a colon and a port")]
    [InlineData("Peers:2", "localhost:70000", "Peers:2 is 'localhost:70000': it must be a host or an IP address")]
    [InlineData("Peers:2", "local host:7000", "Peers:2 is 'local host:7000': it must be a host or an IP address")]
    [InlineData("Peers:2", "kv-1.kv:7000", "kv-1.kv:7000: without Tls it must be a loopback address, unless AllowPlaintext is true")]
    [InlineData("Peers:2", "localhost:0", "port 0")]
    [InlineData("Peers:two", "localhost:7000", "Peers has an address for 'two': the id of a node must be a number")]
    [InlineData("Peers:02", "localhost:7000", "Peers has S2 twice")]
    [InlineData("MaxElectionTimeout", "00:00:00.100", "MaxElectionTimeout is 100.0 ms: it must be above MinElectionTimeout, 1000.0 ms")]
    [InlineData("RequestTimeout", "-00:00:01", "RequestTimeout is -00:00:01: it must be above 0 and at most one day")]
    [InlineData("Health:ReadTimeout", "0", "Health:ReadTimeout is 00:00:00: it must be above 0 and at most one day")]
    [InlineData("HeartbeatInterval", "0", "HeartbeatInterval is 0.0 ms: it must be above 0 ms")]
    [InlineData("ClockDriftBound", "1", "ClockDriftBound is 1: it must be at least 0 and below 1")]
    [InlineData("Limits:MaxCommandBytes", "0", "MaxCommandBytes is 0: it must be above 0")]
    [InlineData("Snapshots:Entries", "0", "Snapshots.Entries is 0: it must be above 0")]
    [InlineData("Transport:MaxFrameBytes", "7", "MaxFrameBytes is 7: it must be 4096 to 67108864")]
    [InlineData("Transport:HandshakeTimeout", "0", "HandshakeTimeout is 00:00:00: it must be above 0 and at most one hour")]
    [InlineData("Storage:ReservedBytes", "-1", "Storage:ReservedBytes is -1: it must be at least 0")]
    [InlineData("Storage:SegmentBytes", "1", "Storage:SegmentBytes is 1: it must be 4096 to 1073741824 bytes")]
    [InlineData("DataDirectory", "", "DataDirectory is '': name a directory")]
    [InlineData("Tls:CertificatePath", "no.pem", "Tls:CertificatePath is 'no.pem': the file does not exist")]
    [InlineData("Tls:CertificatePath", "no.pem", "Tls:PrivateKeyPath is '': the file does not exist")]
    [InlineData("LeadershipTransferTimeout", "-1.00:00:00", "LeadershipTransferTimeout is -1.00:00:00: it must be above 0")]
    [InlineData("LeadershipTransferTimeout", "2.00:00:00", "LeadershipTransferTimeout is 2.00:00:00: it must be above 0 and at most one")]
    [InlineData("Health:MaxUnappliedEntries", "-1", "Health:MaxUnappliedEntries is -1: it must be at least 0")]
    [InlineData("Health:MaxWriteTime", "0", "Health:MaxWriteTime is 00:00:00: it must be above 0")]
    [InlineData("Journal:MaxBytes", "65536", "Journal:Directory is '': the journal needs its own directory")]
    [InlineData("Journal:MaxBytes", "65535", "Journal:MaxBytes is 65535: it must be at least 65536")]
    [InlineData("Journal:MaxQueuedInputs", "0", "Journal:MaxQueuedInputs is 0: it must be above 0")]
    [InlineData("Limits:MaxInflightChunks", "8", "Limits:MaxInflightChunks is not a known option")]
    [InlineData("Journal:Dir", "here", "Journal:Dir is not a known option")]
    [InlineData("Listne", "127.0.0.1:7000", "Listne is not a known option")]
    [InlineData("MinElectionTimeout", "150", "MinElectionTimeout is '150', which would mean days: write hh:mm:ss")]
    [InlineData("HeartbeatInterval", "50", "HeartbeatInterval is '50', which would mean days: write hh:mm:ss")]
    [InlineData("Health:MaxWriteTime", "20", "Health:MaxWriteTime is '20', which would mean days")]
    [InlineData("Peers", "localhost:7001", "Peers is 'localhost:7001': it must have an entry for each node, such as Peers:1")]
    [InlineData("Peers:3:Address", "127.0.0.1:7003", "Peers:3 has subsections, such as Address: it must be a single value")]
    [InlineData("Journal", "/journal", "Journal is '/journal': it must be a section")]
    [InlineData("Limits", "5", "Limits is '5': it must be a section")]
    [InlineData("MinElectionTimeout", "soon", "MinElectionTimeout is 'soon', which is not a duration")]
    public async Task Invalid_option_is_reported_when_the_host_starts(string name, string? value, string problem)
    {
        using var host = CreateHost(TestOptions.CreateSection([.. TestOptions.Required, (name, value)]));

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());

        Assert.Contains(problem, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_invalid_options_are_reported_together()
    {
        using var host = CreateHost(TestOptions.CreateSection(
            ("Cluster", ""), ("Storage:SegmentBytes", "0"), ("ClockDriftBound", "2"), ("Listne", "")));

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        foreach (var name in new[] { "Cluster", "Id", "Listen", "Peers", "Storage:SegmentBytes", "ClockDriftBound", "Listne" })
            Assert.Single(failure.Failures, problem => problem.StartsWith($"Raft: {name} ", StringComparison.Ordinal));
        Assert.Equal(8, failure.Failures.Count());      // seven problems, and the hint at Development
    }

    [Fact]
    public async Task No_hosted_service_starts_if_an_option_is_invalid()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var service = new RecordsStart();
        builder.Services.AddHostedService(_ => service);
        builder.Services.AddRaft(TestOptions.CreateSection(("Cluster", "test")));
        using var host = builder.Build();

        await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.False(service.HasStarted);
    }

    [Fact]
    public void Journal_cannot_use_the_data_directory() => Assert.Equal(
        "Journal:Directory is './here/', the same as DataDirectory: the journal needs its own directory",
        FindSingleProblem("", ("DataDirectory", "here"), ("Journal:Directory", "./here/")));

    [Theory]
    [InlineData("kv")]
    [InlineData("kv-")]
    [InlineData("12")]
    [InlineData("kv-x")]
    [InlineData("kv-18446744073709551615")]
    public void Host_name_without_a_valid_number_is_rejected(string hostName) => Assert.Equal(
        $"IdFromHostName is set, but the host name '{hostName}' does not end in a hyphen and a number, as in kv-0",
        FindSingleProblem(hostName, ("Id", null), ("IdFromHostName", "true")));

    [Fact]
    public void Files_without_certificates_are_reported_with_their_paths()
    {
        var file = Path.GetTempFileName();
        var problem = FindSingleProblem(
            "", ("Tls:CertificatePath", file), ("Tls:PrivateKeyPath", file), ("Tls:CertificateAuthorityPath", file));

        Assert.StartsWith(
            $"Tls is CertificatePath '{file}', PrivateKeyPath '{file}', CertificateAuthorityPath '{file}': ", problem,
            StringComparison.Ordinal);
        File.Delete(file);
    }

    private static string FindSingleProblem(string hostName, params (string, string?)[] options) =>
        Assert.Single(TestOptions.Resolve(hostName, options).Match(_ => [], problems => problems));

    private static IHost CreateHost(IConfigurationSection section)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaft(section);
        return builder.Build();
    }

    private sealed class RecordsStart : IHostedService
    {
        public bool HasStarted { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            HasStarted = true;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
