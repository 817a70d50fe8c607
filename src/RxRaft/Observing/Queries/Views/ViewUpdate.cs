using System.Collections.Generic;

namespace RxRaft;

/// <summary>The results of a view that may have changed up to one state. The first update has all. Its receiver owns it.</summary>
/// <typeparam name="TValue">A serialized result.</typeparam>
internal sealed class ViewUpdate<TValue>
{
    /// <summary>That of the last entry in the state. Null if the update only confirms a sync.</summary>
    public LogIndex? Index { get; set; }

    /// <summary>By their positions in the view.</summary>
    public Dictionary<int, TValue> Results { get; } = [];

    /// <summary>Whether it answers an <see cref="IObservation.Sync"/>.</summary>
    public bool IsSynced { get; set; }

    /// <summary>That of the cluster which has sent the results to a remote client.</summary>
    public ulong? ClusterIdentity { get; set; }

    /// <summary>Adds the next update to this one, for a receiver that skips states.</summary>
    public ViewUpdate<TValue> Merge(ViewUpdate<TValue> later)
    {
        foreach (var (position, value) in later.Results) Results[position] = value;
        Index = later.Index ?? Index;
        ClusterIdentity = later.ClusterIdentity ?? ClusterIdentity;
        IsSynced |= later.IsSynced;
        return this;
    }
}

/// <summary>The subscription of one observer to the updates of a view. Thread-safe.</summary>
internal interface IObservation : IDisposable
{
    /// <summary>Asks for an update with <see cref="ViewUpdate{TValue}.IsSynced"/>, after a new linearizable read (§6.4).</summary>
    /// <remarks>Do not call it again before that update has arrived.</remarks>
    void Sync();
}
