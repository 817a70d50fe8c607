using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>What the services of this process need of their Raft node.</summary>
internal sealed class StoreNode
{
    public StoreNode(StoreOptions options, IRaftNode raft, IRaftClient<Store> client)
    {
        (Options, Raft, Client) = (options, raft, client);
        WriteBatcher = new WriteBatcher(this.ProposeAsync, options.RequestTimeout);
    }

    public StoreOptions Options { get; }

    public IRaftNode Raft { get; }

    public IRaftClient<Store> Client { get; }

    /// <summary>Combines the writes of all clients.</summary>
    public WriteBatcher WriteBatcher { get; }

    /// <summary>Returns the latest store that this node has applied. Other nodes may have a newer one.</summary>
    /// <remarks>Empty before the node's first entry, and after its stop.</remarks>
    public async Task<Store> ReadLatestStoreAsync()
    {
        if (Raft.Status.AppliedIndex.Value == 0) return Store.Empty;        // the read would wait for the first entry
        try
        {
            return (await Client.ReadStaleStateAsync().ConfigureAwait(false)).State;
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            return Store.Empty;
        }
    }
}
