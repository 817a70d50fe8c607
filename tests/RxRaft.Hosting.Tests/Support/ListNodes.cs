using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Helpers for hosts whose nodes run the <see cref="ListStateMachine"/>.</summary>
internal static class ListNodes
{
    public static void Register(HostApplicationBuilder builder, IConfiguration section) =>
        builder.Services.AddRaft(section).AddStateMachine(ListStateMachine.Instance);

    /// <summary>Returns a node with its types. Default: S1.</summary>
    public static PlainNode<Arr<string>, string, int> GetListNode(this HostCluster hosts, NodeId? id = null) =>
        hosts.GetService<PlainNode<Arr<string>, string, int>>(id);

    /// <summary>Waits until a node has applied an entry. Clients may receive the result of their command before that.</summary>
    public static Task WaitForApplied(this HostCluster hosts, NodeId id, ulong index) =>
        hosts.WaitFor(id, state => state.LastApplied >= new LogIndex(index));

    /// <summary>Starts the host of S1, and checks that the node applies two commands.</summary>
    public static async Task StartFirstAndPropose(this HostCluster hosts)
    {
        await hosts.First.StartAsync();
        var node = hosts.GetListNode();
        Assert.Equal(1, await node.ProposeAsync("a").WaitAsync(MaxWait));
        Assert.IsType<RequestOutcome<int>.Applied>(await node.TryProposeAsync("b").WaitAsync(MaxWait));
        Assert.False(node.Node.Completion.IsCompleted);
    }
}
