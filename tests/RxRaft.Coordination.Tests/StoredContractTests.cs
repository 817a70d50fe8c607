namespace RxRaft.Coordination;

/// <summary>Clusters remember these contracts. If one changes, they do not start with the next release of RxRaft: add a level instead.</summary>
public sealed class StoredContractTests
{
    [Fact]
    public void Contract_of_workers_never_changes() => Assert.Equal(0x0UL, WorkerStateMachine.Instance.Contract.GetHash(level: 1));

    [Fact]
    public void Contract_of_settings_never_changes() => Assert.Equal(0x0UL, SettingsStateMachine.Instance.Contract.GetHash(level: 1));
}
