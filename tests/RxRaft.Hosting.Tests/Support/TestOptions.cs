using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;

namespace RxRaft.Hosting;

/// <summary>Options of a node as a configuration section, in which the last value of an option counts.</summary>
internal static class TestOptions
{
    /// <summary>The required options of S1 in a cluster with S2.</summary>
    public static readonly (string Name, string? Value)[] Required =
    [
        ("Cluster", "test"), ("Id", "1"), ("Listen", "127.0.0.1:7001"),
        ("Peers:1", "localhost:7001"), ("Peers:2", "localhost:7002"),
    ];

    /// <summary>Creates the section Raft. An option whose value is null is left out.</summary>
    public static IConfigurationSection CreateSection(params IEnumerable<(string Name, string? Value)> options) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(options.GroupBy(option => option.Name).Select(group => group.Last())
                .Where(option => option.Value is not null)
                .Select(option => KeyValuePair.Create($"Raft:{option.Name}", option.Value)))
            .Build().GetSection("Raft");

    /// <summary>Resolves the required options together with others.</summary>
    public static Validation<string, ResolvedRaftOptions> Resolve(
        string hostName, params IEnumerable<(string Name, string? Value)> options)
    {
        var bound = new RaftOptions();
        StrictOptionsBinder.Bind(CreateSection(Required.Concat(options)), bound);
        return ResolvedRaftOptions.Resolve(bound, hostName);
    }
}
