namespace RxRaft.Orleans;

/// <summary>A cluster would not start with a release of RxRaft that changes one of these contracts. Add a level instead.</summary>
public sealed class StoredContractTests
{
    [Fact]
    public void Contract_of_Orleans_never_changes() =>
        Assert.Equal(13538483743990146264, new OrleansStateMachine().Contract.GetHash(level: 1));
}
