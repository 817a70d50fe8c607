namespace RxRaft.Coordination;

/// <summary>A cluster would not start with a release of RxRaft that changes one of these contracts. Add a level instead.</summary>
public sealed class StoredContractTests
{
    [Fact]
    public void Contract_of_workers_never_changes() =>
        Assert.Equal(6314551119862695316UL, WorkerStateMachine.Instance.Contract.GetHash(level: 1));

    [Fact]
    public void Contract_of_settings_never_changes() =>
        Assert.Equal(12305762958395257220, SettingsStateMachine.Instance.Contract.GetHash(level: 1));
}
