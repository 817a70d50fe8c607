namespace RxRaft.DistributedLock;

/// <summary>Clusters remember these contracts. If one changes, they do not start with the next release of RxRaft: add a level instead.</summary>
public sealed class StoredContractTests
{
    [Fact]
    public void Contract_of_locks_never_changes() => Assert.Equal(0x0UL, new LockStateMachine().Contract.GetHash(level: 1));
}
