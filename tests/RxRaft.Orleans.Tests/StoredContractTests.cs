namespace RxRaft.Orleans;

/// <summary>Clusters remember these contracts. If one changes, they do not start with the next release of RxRaft: add a level instead.</summary>
public sealed class StoredContractTests
{
    [Fact]
    public void Contract_of_Orleans_never_changes() => Assert.Equal(0x0UL, new OrleansStateMachine().Contract.GetHash(level: 1));
}
