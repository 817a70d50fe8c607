using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>In the environment Development, turns a node whose options describe no cluster into a cluster of its own.</summary>
internal sealed class SingleNode(IHostEnvironment? host = null) : IPostConfigureOptions<RaftOptions>
{
    private const string AnyLoopbackPort = "127.0.0.1:0";
    private const int SmallSegmentBytes = 256 << 10;

    /// <summary>Replaces all options that describe the cluster.</summary>
    public static void Describe(RaftOptions options, string cluster)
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

    public void PostConfigure(string? name, RaftOptions options)
    {
        if (host?.IsDevelopment() != true || MentionsCluster(options)) return;

        Describe(options, "development");
        options.IsSingleNodeAssumed = true;
        if (options.Storage?.SegmentBytes == FileStorageOptions.Default.SegmentBytes)
            options.Storage = options.Storage with { SegmentBytes = SmallSegmentBytes };
    }

    /// <summary>Returns whether any option describes the cluster.</summary>
    /// <remarks>Incomplete options are never completed: three nodes that only lack their peers would become three clusters.</remarks>
    public static bool MentionsCluster(RaftOptions options) =>
        options is not { Cluster: "", Id: null, IdFromHostName: false, Listen: "", Peers.Count: 0, Join: false, Tls: null };
}
