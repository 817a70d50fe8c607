namespace RxRaft.Samples.KeyValue;

/// <summary>Gives the services of this process access to the Raft node, once its host has started it.</summary>
internal sealed class StoreNode : IDisposable
{
    private readonly IDisposable subscription;
    private RaftNode<Store, ChangeBatch, Seq<ChangeResult>>? raft;

    /// <param name="started">Emits the node when it has started.</param>
    public StoreNode(StoreOptions options, IObservable<RaftNode<Store, ChangeBatch, Seq<ChangeResult>>> started)
    {
        Options      = options;
        WriteBatcher = new WriteBatcher(this.ProposeAsync, options.RequestTimeout);
        subscription = started.Subscribe(node => raft = node, _ => { });
    }

    public StoreOptions Options { get; }

    /// <exception cref="InvalidOperationException">The node has not started.</exception>
    public RaftNode<Store, ChangeBatch, Seq<ChangeResult>> Raft => raft ?? throw new InvalidOperationException(
        "The Raft node has not started. Use it only after its host has started");

    /// <summary>Combines the writes of all clients.</summary>
    public WriteBatcher WriteBatcher { get; }

    /// <summary>The latest store that this node has applied. Other nodes may have a newer one.</summary>
    /// <remarks>Empty before the node's first entry, and after its stop.</remarks>
    public Store LatestStore
    {
        get
        {
            try
            {
                return raft?.ReadStale().State ?? Store.Empty;
            }
            catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
            {
                return Store.Empty;
            }
        }
    }

    public void Dispose() => subscription.Dispose();
}
