using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;

namespace RxRaft.AspNetCore;

/// <summary>A web server whose second start only waits for the first. Kestrel itself would throw.</summary>
internal sealed class StartOnceServer(IServer server) : IServer
{
    private Task? start;

    public IFeatureCollection Features => server.Features;

    public bool HasBegun => start is not null;

    /// <remarks>The first call comes before the hosted services start, and the second one after it.</remarks>
    public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
        where TContext : notnull => start ??= server.StartAsync(application, cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => server.StopAsync(cancellationToken);

    public void Dispose() => server.Dispose();
}
