using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>The node that <c>AddRaft</c> provides. It stands for the real one, also before the host has started that.</summary>
/// <param name="getId">Reads the id from the options.</param>
internal sealed class HostedNode(NodeStart start, Func<NodeId> getId, IServiceProvider services) : Protocol.IHostedNode
{
    public RaftNode Started => services.GetRequiredService<RaftHost>().Node;

    public NodeId Id => start.Running?.Node.Id ?? getId();

    public NodeStatus Status => start.Running?.Node.Status ?? new() { Id = Id, Membership = ClusterConfiguration.Empty };

    public IObservable<NodeStatus> StatusChanges => Defer(node => node.StatusChanges);

    public IObservable<Term?> Lease => Defer(node => node.Lease);

    public IObservable<Leadership> Leadership => Defer(node => node.Leadership);

    public IObservable<NodeRole> Role => Defer(node => node.Role);

    public IObservable<ClusterConfiguration> Membership => Defer(node => node.Membership);

    public IObservable<IReadOnlyList<Alarm>> Alarms => Defer(node => node.Alarms);

    public Task Completion => start.Running?.Node.Completion ?? CompleteLaterAsync();

    public IRaftClient<TState> GetClient<TState>() => services.GetService<HostedNodeClient<TState>>()
        ?? throw RaftStateMachine.CreateMissing(
            "The node", typeof(TState), services.GetServices<NodeStateMachine>().Select(one => one.Value));

    public Task RunWhileLeaderAsync(
        Func<WorkContext, CancellationToken, Task> work, TimeSpan? progressTimeout = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        WorkContext.CheckTimeout(progressTimeout, nameof(progressTimeout));
        return start.Running is { Node: var started }
            ? started.RunWhileLeaderAsync(work, progressTimeout, cancellationToken)
            : RunLaterAsync();

        async Task RunLaterAsync()
        {
            try
            {
                await start.WaitAsync(cancellationToken).ContinueInline();
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }

            if (start.Running is { Node: var node })
                await node.RunWhileLeaderAsync(work, progressTimeout, cancellationToken).ContinueInline();
        }
    }

    public IObservable<T> WhileLeader<T>(Func<WorkContext, IObservable<T>> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return Defer(node => node.WhileLeader(work));
    }

    private async Task CompleteLaterAsync()
    {
        await start.WaitAsync(CancellationToken.None).ContinueInline();
        if (start.Running is { Node: var node }) await node.Completion.ContinueInline();
    }

    private IObservable<T> Defer<T>(Func<RaftNode, IObservable<T>> observe, [CallerMemberName] string name = "") =>
        start.Running is { Node: var started }
            ? observe(started)
            : start.Node.Take(1).SelectMany(observe).Guard(failure => start.LogObserverFailure(name, failure));
}
