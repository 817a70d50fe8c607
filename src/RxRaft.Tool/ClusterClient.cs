using System.Net;
using System.Net.Http;
using System.Net.Http.Json;
using System.Text.Json;
using RxRaft.Links;
using RxRaft.Transport;

namespace RxRaft.Tool;

/// <summary>Calls the endpoints of <c>MapRaft</c>. Tries the next node only if the previous one has certainly done nothing.</summary>
/// <param name="urls">The address of the status at each node.</param>
internal sealed class ClusterClient(HttpClient http, Uri[] urls, TimeSpan maxWait) : IDisposable
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);
    private static readonly JsonSerializerOptions Strict =
        new(JsonSerializerOptions.Web) { RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true };

    /// <summary>The longest wait for a change.</summary>
    public TimeSpan MaxWait => maxWait;

    /// <summary>The address of the status at each node.</summary>
    public IReadOnlyList<Uri> Urls => urls;

    /// <summary>Asks all addresses for the status at the same time.</summary>
    public async Task<NodeAnswers> AskAllAsync(CancellationToken cancellationToken) =>
        new(await Task.WhenAll(urls.Select(url => AskAsync(url, cancellationToken))));

    /// <summary>Requests a change, and returns the status after it.</summary>
    public Task<ClusterStatus> ChangeAsync(HttpMethod method, string path, object? body, CancellationToken cancellationToken) =>
        SendToAnyAsync(method, path, body, ReadStatusAsync, cancellationToken);

    /// <summary>Requests a change of one node, and returns its status after it.</summary>
    public async Task<ClusterStatus> ChangeAtAsync(Uri url, HttpMethod method, string path, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, $"{url}/{path}");
        return await SendAsync(request, maxWait, ReadStatusAsync, cancellationToken);
    }

    /// <summary>Tells one node something that needs no answer.</summary>
    public async Task NotifyAsync(Uri url, string path, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"{url}/{path}");
        using var response = await SendAsync(request, maxWait, (answer, _) => Task.FromResult(answer), cancellationToken);
    }

    /// <summary>Requests a change that has an answer of its own.</summary>
    public Task<T> ChangeAsync<T>(HttpMethod method, string path, object? body, CancellationToken cancellationToken) =>
        SendToAnyAsync(method, path, body, ReadJsonAsync<T>, cancellationToken);

    public Task<T> ReadAsync<T>(string path, CancellationToken cancellationToken) =>
        SendToAnyAsync(HttpMethod.Get, path, body: null, ReadJsonAsync<T>, cancellationToken);

    public Task<byte[]> ReadBytesAsync(string path, CancellationToken cancellationToken) =>
        SendToAnyAsync(HttpMethod.Get, path, body: null, (answer, token) => answer.Content.ReadAsByteArrayAsync(token), cancellationToken);

    /// <summary>Starts a download from one node. The caller reads and disposes the response.</summary>
    public async Task<HttpResponseMessage> DownloadAsync(Uri url, string path, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{url}/{path}");
        return await SendAsync(request, maxWait, (response, _) => Task.FromResult(response), cancellationToken);
    }

    /// <summary>Starts a download from any node. The caller reads and disposes the response.</summary>
    public Task<HttpResponseMessage> DownloadAsync(string path, CancellationToken cancellationToken) =>
        SendToAnyAsync(HttpMethod.Get, path, body: null, (response, _) => Task.FromResult(response), cancellationToken);

    public void Dispose() => http.Dispose();

    private async Task<T> SendToAnyAsync<T>(
        HttpMethod method, string path, object? body, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        var answers = await AskAllAsync(cancellationToken);
        ToolException? first = null;
        foreach (var node in answers.RequireOneCluster())
            try
            {
                using var request = new HttpRequestMessage(method, $"{node.Url}/{path}");
                if (body is not null) request.Content = JsonContent.Create(body);
                return await SendAsync(request, maxWait, read, cancellationToken);
            }
            catch (ToolException failure) when (failure.Code == ExitCode.Unavailable)
            {
                first ??= failure;
            }

        throw first!;
    }

    private async Task<NodeAnswer> AskAsync(Uri url, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        var limit = maxWait < StatusTimeout ? maxWait : StatusTimeout;
        try
        {
            return new(url, await SendAsync(request, limit, ReadStatusAsync, cancellationToken));
        }
        catch (ToolException failure)
        {
            return new(url, Status: null, failure);
        }
    }

    private async Task<T> SendAsync<T>(
        HttpRequestMessage request, TimeSpan limit, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(limit);
        try
        {
            var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
            if (response.IsSuccessStatusCode) return await read(response, timeout.Token);

            using (response) throw await ReadProblemAsync(request, response, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CreateFailure(request, $"did not answer within {limit.TotalSeconds} s");
        }
        catch (JsonException)
        {
            throw CreateFailure(request, $"answered, but not like the endpoints of MapRaft in RxRaft {LibraryRelease.Own}; "
                + "if the node has a newer version, upgrade this tool");
        }
        catch (HttpRequestException failure) when (failure is { HttpRequestError: HttpRequestError.SecureConnectionError }
            or { InnerException: ConnectFailedException { Failures.Head: { Step: ConnectStep.Tls, Error: ConnectError.Rejected } } })
        {
            throw CreateFailure(request, $"failed in TLS ({failure.GetBaseException().Message}); a private authority needs --ca, "
                + "and the operator server of a node also --cert and --key");
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            throw CreateFailure(request, $"did not answer ({failure.GetBaseException().Message.TrimEnd('.')})");
        }
    }

    private static async Task<ClusterStatus> ReadStatusAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        using (response) return await ReadJsonAsync<ClusterStatus>(response, cancellationToken);
    }

    private static async Task<T> ReadJsonAsync<T>(HttpResponseMessage response, CancellationToken cancellationToken) =>
        await JsonSerializer.DeserializeAsync<T>(await response.Content.ReadAsStreamAsync(cancellationToken), Strict, cancellationToken)
        ?? throw new JsonException();

    private static async Task<ToolException> ReadProblemAsync(
        HttpRequestMessage request, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var (detail, cause) = response.Content.Headers.ContentType?.MediaType == "application/problem+json"
            ? await ReadJsonAsync<Problem>(response, cancellationToken)
            : new Problem();
        return (response.StatusCode, detail) switch
        {
            (HttpStatusCode.Unauthorized, _) =>
                new(ExitCode.NotAllowed, "The token is missing or wrong: set RXRAFT_TOKEN, or give --token-file"),
            (HttpStatusCode.Forbidden, _) => new(ExitCode.NotAllowed, detail ?? "The token does not allow this: use an operator's token"),
            (HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge, not null) => new(ExitCode.Usage, detail),
            (HttpStatusCode.NotFound or HttpStatusCode.Conflict, not null) =>
                new(ExitCode.Refused, detail) { Cause = Enum.TryParse<RejectionCause>(cause, out var known) ? known : null },
            (HttpStatusCode.ServiceUnavailable, not null) => new(ExitCode.Unavailable, detail),
            (HttpStatusCode.GatewayTimeout, not null) => new(ExitCode.Unknown, detail),
            (HttpStatusCode.NotFound, _) => CreateFailure(request, $"has no {request.RequestUri!.AbsolutePath}, which MapRaft adds"),
            _ => CreateFailure(request, $"answered {(int)response.StatusCode} {response.ReasonPhrase}"),
        };
    }

    /// <summary>Describes a failure that did not come from the endpoints themselves. A change may have arrived nevertheless.</summary>
    private static ToolException CreateFailure(HttpRequestMessage request, string what) => request.Method == HttpMethod.Get
        ? new(ExitCode.Unavailable, $"{request.RequestUri!.Authority} {what}")
        : new(ExitCode.Unknown, $"{request.RequestUri!.Authority} {what}, so the outcome is unknown: look at rxraft status");

    private sealed record Problem(string? Detail = null, string? Cause = null);
}
