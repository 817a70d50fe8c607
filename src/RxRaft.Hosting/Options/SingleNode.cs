using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>Turns a node into a cluster of its own: in Development if its options describe no cluster, and in a build.</summary>
internal sealed class SingleNode(IHostEnvironment? host = null) : IPostConfigureOptions<RaftOptions>
{
    private const string AnyLoopbackPort = "127.0.0.1:0";
    private const int SmallSegmentBytes = 256 << 10;

    /// <summary>Returns a name for a cluster. It is unique, because a client of an earlier test may still try the same port.</summary>
    public static string CreateUniqueName() => $"local-{Guid.NewGuid():N}";

    /// <summary>Replaces all options that describe the cluster, name a file or a port, or could end the process.</summary>
    public static void DescribeInMemory(RaftOptions options, string cluster)
    {
        Describe(options, cluster);
        options.DataDirectory = null;
        options.DataGeneration = null;
        options.AllowInMemoryStorage = true;
        options.Journal = null;
        options.OperatorListen = null;
        options.StopHostOnFailure = false;      // it would set the exit code of a test runner
    }

    public void PostConfigure(string? name, RaftOptions options)
    {
        if (options.SingleNodeReason is not null) return;       // the local voter of a client

        if (OpenApiBuild.IsRunning)
        {
            DescribeInMemory(options, CreateUniqueName());
            options.SingleNodeReason = OpenApiBuild.Reason;
            options.Protocol = options.Protocol with { LeaderPriority = 0 };        // such a node runs no leader work
        }
        else if (host?.IsDevelopment() == true && !MentionsCluster(options))
        {
            Describe(options, "development");
            options.SingleNodeReason = "Cluster, Id, Listen and Peers are not set, and the environment is Development";
            if (options.Storage?.SegmentBytes == FileStorageOptions.Default.SegmentBytes)
                options.Storage = options.Storage with { SegmentBytes = SmallSegmentBytes };
        }
    }

    /// <summary>Returns whether any option describes the cluster.</summary>
    /// <remarks>Incomplete options are never completed: three nodes that only lack their peers would become three clusters.</remarks>
    public static bool MentionsCluster(RaftOptions options) =>
        options is not { Cluster: "", Id: null, IdFromHostName: false, Listen: "", Peers.Count: 0, Join: false, Tls: null };

    /// <summary>Replaces all options that describe the cluster.</summary>
    private static void Describe(RaftOptions options, string cluster)
    {
        options.Cluster = cluster;
        options.Id = 1;
        options.IdFromHostName = false;
        options.Listen = AnyLoopbackPort;
        options.Peers.Clear();
        options.Peers["1"] = AnyLoopbackPort;
        options.Join = false;
        options.Tls = null;
        options.Clients.Clear();
    }
}
