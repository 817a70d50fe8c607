namespace RxRaft.Tool;

/// <summary>A running cluster of one replica with the flags a and b, and a journal. The tests of a class share it.</summary>
public sealed class SingleReplica : IAsyncLifetime
{
    internal Replicas Replicas { get; } = new(count: 1);

    public async ValueTask InitializeAsync()
    {
        await Replicas.StartAll($"Journal:Directory={Replicas.GetPath("journal")}");
        await Replicas.SetFlag(S1, "a");
        await Replicas.SetFlag(S1, "b");
    }

    public ValueTask DisposeAsync() => Replicas.DisposeAsync();
}
