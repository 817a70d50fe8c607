using System.Globalization;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.AspNetCore;

/// <summary>Handles the HTTP requests. Each change answers with the status after it.</summary>
/// <remarks>
/// Input is parsed here, because model binding rejects it without saying why. The JSON options are fixed, because the command-line tool
/// must understand every application.
/// </remarks>
internal sealed class RaftEndpoints(RaftOperations operations)
{
    private const int MaxWaitSeconds = 600;

    private static readonly TimeSpan StopCheckInterval = TimeSpan.FromMilliseconds(500);

    public async Task<IResult> GetStatus(CancellationToken aborted) =>
        Results.Json(await operations.GetStatusAsync(aborted).ConfigureAwait(false), EndpointJson.Default.ClusterStatus);

    /// <remarks>It can wait, because a <c>preStop</c> hook of Kubernetes sends one request, and stops the pod after any answer.</remarks>
    public async Task<IResult> CheckStop(string? node, string? wait, HttpContext http, CancellationToken aborted)
    {
        NodeId? id = node is null ? null : ParseId(node);
        if (!int.TryParse(wait ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) || seconds > MaxWaitSeconds)
            throw new BadHttpRequestException($"wait is '{wait}': it must be a whole number of seconds from 0 to {MaxWaitSeconds}");

        var stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var time = http.RequestServices.GetService<TimeProvider>() ?? TimeProvider.System;
        var start = time.GetTimestamp();
        while (true)
            try
            {
                return await GetStatusAfter(operations.EnsureCanStopAsync(id, aborted), aborted).ConfigureAwait(false);
            }
            catch (RaftRequestException refusal) when (ShouldRepeat(refusal))
            {
                await Task.Delay(StopCheckInterval, time, aborted).ConfigureAwait(false);
            }

        bool ShouldRepeat(RaftRequestException refusal) =>
            refusal is { IsRetrySafe: true, Cause: not RejectionCause.UnknownMember }
            && time.GetElapsedTime(start).TotalSeconds < seconds
            && !stopping.IsCancellationRequested;           // an open request would delay the shutdown
    }

    public async Task<IResult> AddMember(string id, HttpRequest request, CancellationToken aborted)
    {
        var body = await ReadBodyAsync(request, example: new AddMemberRequest("host:7000")).ConfigureAwait(false) ?? new();
        return await GetStatusAfter(body.IsVoter
            ? operations.AddMemberAsync(ParseId(id), body.Address, aborted)
            : operations.AddLearnerAsync(ParseId(id), body.Address, aborted), aborted).ConfigureAwait(false);
    }

    public Task<IResult> RemoveMember(string id, CancellationToken aborted) =>
        GetStatusAfter(operations.RemoveMemberAsync(ParseId(id), aborted), aborted);

    public async Task<IResult> TransferLeadership(HttpRequest request, CancellationToken aborted)
    {
        var body = await ReadBodyAsync(request, example: new TransferLeadershipRequest(2)).ConfigureAwait(false);
        var transfer = operations.TransferLeadershipAsync(body?.Id is { } id ? new NodeId(id) : null, aborted);
        return await GetStatusAfter(transfer, aborted).ConfigureAwait(false);
    }

    public Task<IResult> TakeSnapshot(CancellationToken aborted) => GetStatusAfter(operations.TakeSnapshotAsync(aborted), aborted);

    public async Task<IResult> Erase(HttpResponse response, CancellationToken aborted)
    {
        AbortWhenHostStops(response);
        return Results.Json(await operations.EraseAsync(aborted).ConfigureAwait(false), EndpointJson.Default.ErasureReport);
    }

    public Task<IResult> ConfirmRestore(CancellationToken aborted) => GetStatusAfter(operations.ConfirmRestoreAsync(aborted), aborted);

    public Task<IResult> FinishUpgrade(CancellationToken aborted) => GetStatusAfter(operations.FinishUpgradeAsync(aborted), aborted);

    public Task<IResult> StartOutbox(CancellationToken aborted) => GetStatusAfter(operations.StartOutboxAsync(aborted), aborted);

    public Task<IResult> AdmitCommands(string seconds, CancellationToken aborted) =>
        int.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? GetStatusAfter(operations.AdmitCommandsAsync(TimeSpan.FromSeconds(count), aborted), aborted)
            : throw new BadHttpRequestException($"The duration is '{seconds}': it must be a number of seconds, such as 300");

    public async Task<IResult> DownloadBackup(string? stale, HttpResponse response, CancellationToken aborted)
    {
        if (!bool.TryParse(stale ?? "false", out var allowStale))
            throw new BadHttpRequestException($"stale is '{stale}': it must be true or false");

        AbortWhenHostStops(response);

        var backup = await operations.CreateBackupAsync(allowStale, aborted).ConfigureAwait(false);
        response.RegisterForDispose(backup);
        response.ContentLength = backup.Info.FileBytes;
        return Results.Stream(
            body => backup.WriteToAsync(body, progress: null, aborted), "application/octet-stream",
            fileDownloadName: $"{backup.Info.Cluster}-{backup.Info.LastIndex}.backup");
    }

    public Task<IResult> Bootstrap(CancellationToken aborted) => GetStatusAfter(operations.BootstrapAsync(aborted), aborted);

    public static void AbortWhenHostStops(HttpResponse response)
    {
        // The web server waits for open requests before the host stops, and a caller may read slowly or not at all.
        var stopping = response.HttpContext.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        response.RegisterForDispose(stopping.Register(response.HttpContext.Abort));
    }

    private async Task<IResult> GetStatusAfter(Task change, CancellationToken aborted)
    {
        await change.ConfigureAwait(false);
        return await GetStatus(aborted).ConfigureAwait(false);
    }

    private static NodeId ParseId(string text) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        ? new(id)
        : throw new BadHttpRequestException($"The id is '{text}': it must be a number, such as 4");

    /// <returns>Null if there is no body.</returns>
    public static async Task<T?> ReadBodyAsync<T>(HttpRequest request, T example, int maxBytes = 4096) where T : class
    {
        var body = new byte[maxBytes + 1];
        var length = await request.Body.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false).ConfigureAwait(false);
        if (length > maxBytes)
            throw new BadHttpRequestException($"The body has more than {maxBytes} bytes", StatusCodes.Status413PayloadTooLarge);

        var contract = EndpointJson.Default.Options.GetContract<T>();
        try
        {
            var parsed = length == 0 ? null : JsonSerializer.Deserialize(body.AsSpan(0, length), contract);
            AuditLog.RecordBody(request, parsed);
            return parsed;
        }
        catch (JsonException failure)
        {
            throw new BadHttpRequestException(
                $"The body is invalid at {failure.Path}: send JSON like {JsonSerializer.Serialize(example, contract)}");
        }
    }
}
