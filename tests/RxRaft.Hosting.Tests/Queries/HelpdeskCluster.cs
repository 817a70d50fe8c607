using System.Collections.Generic;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using IDesk = RxRaft.IRaftClient<RxRaft.Hosting.Queries.Desk>;

namespace RxRaft.Hosting.Queries;

/// <summary>Hosted nodes and a remote client of the <see cref="Helpdesk"/>, in virtual time.</summary>
public abstract class HelpdeskCluster : VirtualCluster
{
    private SimulatedClient remote = null!;

    private protected Desk State => Cluster[Leader].Machines.Get<Desk>().LatestState.State;

    private protected void Start(bool checksKeys = true)
    {
        if (!checksKeys) ConfigureNode = node => node with { Simulation = node.Simulation with { ReportWrongKeys = null } };
        Create(Defaults, (_, services) => services.AddRaft(_ => { }).AddStateMachine(new Helpdesk()).ServeClients()).Start();
        remote = Cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddStateMachine(new Helpdesk()));
        Advance(5);
    }

    private protected List<T> Collect<T>(bool isRemote, Func<IDesk, IObservable<T>> observe)
    {
        List<T> values = [];
        Use(isRemote ? remote : Cluster.Nodes[0], (IDesk desk) => observe(desk).Subscribe(values.Add));
        return values;
    }

    private protected void Store(params Ticket[] tickets) => Edit(new([.. tickets], []));

    private protected void Edit(EditTickets command)
    {
        Call(remote, (IDesk desk) => desk.ProposeAsync(command));
        Advance(0.5);
    }

    public override void Dispose()
    {
        if (Cluster is not null) base.Dispose();
        GC.SuppressFinalize(this);
    }
}
