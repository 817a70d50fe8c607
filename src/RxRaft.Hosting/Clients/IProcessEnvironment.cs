using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>What the remote clients and the groups of a host get from their process. A simulation replaces it.</summary>
internal interface IProcessEnvironment
{
    INetwork Network { get; }

    /// <summary>The clock for timeouts. It is not that of the application, which may be a fake.</summary>
    TimeProvider Time { get; }

    /// <summary>Returns a new random id.</summary>
    Guid CreateId();

    /// <summary>Returns a scheduler for leases. The caller disposes of it, if it is disposable.</summary>
    IScheduler CreateLeaseScheduler(string threadName);

    /// <summary>Brings the node of a group, which has services of its own, into this environment.</summary>
    void PrepareGroupNode(IServiceCollection services, RaftOptions options);
}

/// <summary>The real process.</summary>
internal sealed class SystemProcess : IProcessEnvironment
{
    public INetwork Network => SocketNetwork.Default;

    public TimeProvider Time => TimeProvider.System;

    public Guid CreateId() => Guid.NewGuid();

    public IScheduler CreateLeaseScheduler(string threadName) => new LeaseScheduler(threadName);

    /// <remarks><c>AddRaft</c> has already given it the real machine.</remarks>
    public void PrepareGroupNode(IServiceCollection services, RaftOptions options) { }
}
