using System.Net.Http;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;

namespace RxRaft.Testing;

/// <summary>Keeps the clients of <c>AddHttpClient</c> in virtual time, and away from the real network.</summary>
/// <remarks>Neither the timeout of a client nor the lifetime of its handlers can use a <see cref="TimeProvider"/>.</remarks>
internal sealed class SimulatedHttpClients(VirtualProcess process) : IPostConfigureOptions<HttpClientFactoryOptions>
{
    /// <summary>The logs of these clients. Those of requests contain durations in real time, which a seed does not repeat.</summary>
    public const string LogCategory = "System.Net.Http.HttpClient";

    public void PostConfigure(string? name, HttpClientFactoryOptions options)
    {
        // The factory builds the handlers first, so they learn the timeout later.
        var timeout = Timeout.InfiniteTimeSpan;
        options.HandlerLifetime = Timeout.InfiniteTimeSpan;
        options.HttpClientActions.Add(client =>
        {
            timeout = client.Timeout;
            client.Timeout = Timeout.InfiniteTimeSpan;
        });
        options.HttpMessageHandlerBuilderActions.Add(builder =>
        {
            builder.AdditionalHandlers.Insert(0, new TimeoutHandler(() => timeout, process.Time));
            var primary = builder.PrimaryHandler.GetType();     // a fake may inherit from HttpClientHandler
            if (primary == typeof(SocketsHttpHandler) || primary == typeof(HttpClientHandler))
                builder.PrimaryHandler = new RefusingHandler(process);
        });
    }

    /// <summary>Ends a request with the same exceptions as <see cref="HttpClient.Timeout"/>.</summary>
    private sealed class TimeoutHandler(Func<TimeSpan> getTimeout, TimeProvider time) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            using var timeout = new CancellationTokenSource(getTimeout(), time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
            try
            {
                return await base.SendAsync(request, linked.Token);
            }
            catch (OperationCanceledException cause) when (timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                var message = $"The request got no response within the HttpClient.Timeout of {getTimeout()}";
                throw new TaskCanceledException(message, new TimeoutException(message, cause));
            }
        }
    }

    /// <summary>Fails the test. An exception alone would not, because services retry their requests.</summary>
    private sealed class RefusingHandler(VirtualProcess process) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromException<HttpResponseMessage>(Refuse(request));

        protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw Refuse(request);

        private HttpRequestException Refuse(HttpRequestMessage request)
        {
            var message = $"{process.Name} has tried to send a real HTTP request to {request.RequestUri?.Host}. "
                + "Give its client a fake with ConfigurePrimaryHttpMessageHandler";
            process.Executor.Fail(CooperativeExecutor.VirtualTime, message);
            return new(message);
        }
    }
}
