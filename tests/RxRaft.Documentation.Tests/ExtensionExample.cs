using RxRaft;

namespace Examples;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
public sealed class ExtensionExample
{
    [Fact]
    public async Task Node_restarts_with_a_serializer_and_a_storage_of_its_user()
    {
        var (id, cluster, durable) = (new NodeId(1), ClusterConfiguration.Of(1), default(LogIndex));
        var storage = new ReportingStorage(new InMemoryStorage(), position => durable = position.Index);
        foreach (var firstId in (long[])[1, 11])
        {
            var transport = new InMemoryNetwork(cluster).Connect(id);
            await using var node = RaftNode.Start(
                new() { Id = id, InitialConfiguration = cluster, Transport = transport, Storage = storage }, new IdAllocator());
            var ids = node.GetClient<long>();

            Assert.Equal(firstId, await ids.ProposeAsync(new Reserve(10)));
            Assert.True((await ids.ReadStaleStateAsync()).Index <= durable);
        }
    }
}
