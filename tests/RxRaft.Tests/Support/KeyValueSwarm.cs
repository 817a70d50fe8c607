namespace RxRaft.Tests;

/// <summary>The swarm test of the key-value store with the unchanged algorithm.</summary>
internal static class KeyValueSwarm
{
    public static readonly WorkloadSwarm<StringMap> Test = new(Workloads.KeyValue);
}
