using RxRaft;
using RxRaft.Protocol;

namespace Examples;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]     // may use experimental API, while the other examples may not
public sealed class CoreExample
{
    [Fact]
    public void Algorithm_runs_as_a_pure_function()
    {
        // begin-snippet: rxraft-core
        var members = ClusterConfiguration.Of(1);                               // alone, a blank node founds its cluster at once
        var boot = Raft.Boot(new NodeId(1), members, ProtocolOptions.Default, PersistentState.Empty, startId: 42);
        var next = Raft.Step(boot.State, new Input.Tick { At = boot.State.NextDeadline });

        Console.WriteLine(string.Join(Environment.NewLine, next.Reasons));      // why the node did what it did
        foreach (Effect effect in next.Effects) Console.WriteLine(effect);      // what to write and to send now
        // end-snippet

        Assert.IsType<Role.Candidate>(next.State.Role);
        Assert.False(next.Effects.IsEmpty);
    }
}
