using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Begins to serve remote clients when the node has started. Their connections end with the node.</summary>
internal sealed class ClientServingHost(Action startServing) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        startServing();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
