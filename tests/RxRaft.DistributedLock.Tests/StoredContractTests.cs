namespace RxRaft.DistributedLock;

/// <summary>A cluster would not start with a release of RxRaft that changes one of these contracts. Add a level instead.</summary>
public sealed class StoredContractTests
{
    [Fact]
    public void Contract_of_locks_never_changes() =>
        Assert.Equal(4141198022356571775UL, new LockStateMachine().Contract.GetHash(level: 1));
}
