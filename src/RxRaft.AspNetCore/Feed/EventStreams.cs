using System.Text.Json;
using System.Threading;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.AspNetCore;

/// <summary>What the server-sent events of the change feed and of live queries have in common.</summary>
internal static class EventStreams
{
    /// <summary>Returns the options of the web server, with the converters of a state machine.</summary>
    public static JsonSerializerOptions CreateOptions<TState>(IServiceProvider services)
    {
        var machine = services.GetService<RegisteredStateMachine<TState>>()?.Value;
        var options = new JsonSerializerOptions(services.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions);
        options.AddConvertersOf(machine?.JsonOptions ?? FallbackContracts.DefaultOptions).MakeReadOnly();
        return options;
    }

    /// <remarks>The web server waits for open requests before the host stops, and authorizes each request only once.</remarks>
    public static CancellationTokenSource CreateEnd(HttpContext http, CancellationToken expiry) =>
        CancellationTokenSource.CreateLinkedTokenSource(
            http.RequestAborted, http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping, expiry);
}
