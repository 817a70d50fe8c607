using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

/// <summary>Three simulated nodes that serve a counter to clients. A fourth one waits to be added.</summary>
internal sealed class ClientCluster : VirtualCluster
{
    public static readonly RaftQuery<int, int> Total = new("total", total => total);
    public static readonly NodeId Spare = new(4);

    public ClientCluster(bool servesClients = true)
    {
        var options = Defaults with
        {
            NewMembers = [Spare],
            MaxClockDrift = 0.04,
            Storage = StorageFaults.None with { CanFillUp = true },
        };
        Create(options, Register).Start();

        void Register(NodeId node, IServiceCollection services)
        {
            var raft = services.AddRaft(own => own.Cluster = "counter").AddStateMachine(new Counter { GivenQueries = [Total] });
            if (servesClients) raft.ServeClients();
        }
    }

    public static void AddCounter(IServiceCollection services) =>
        services.AddRaftClient(TestOptions.CreateSection()).AddStateMachine(new Counter());

    /// <summary>Adds a client that is connected to the leader, and has a session.</summary>
    public SimulatedClient Connect(string name = "w1")
    {
        var client = Cluster.AddClient(name, AddCounter);
        Cluster.Await(Propose(client, 0));
        return client;
    }

    public T Call<T>(SimulatedClient client, Func<PlainClient<int, int, int>, T> call) => Use(client, call);

    public Task<int> Propose(SimulatedClient client, int amount) => Call(client, counter => counter.ProposeAsync(amount));
}
