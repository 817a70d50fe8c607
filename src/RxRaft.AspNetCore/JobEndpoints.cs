using System.Globalization;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Http;

namespace RxRaft.AspNetCore;

/// <summary>Handles the HTTP requests for scheduled jobs.</summary>
internal sealed class JobEndpoints(RaftOperations operations)
{
    /// <remarks>Of each history it has only the latest record, because there may be a thousand jobs.</remarks>
    public async Task<IResult> GetJobs(CancellationToken aborted)
    {
        var jobs = await operations.GetJobsAsync(aborted).ConfigureAwait(false);
        var shortened = jobs.Select(job => job with { History = [.. job.History.TakeLast(1)] });
        return Results.Json(shortened, EndpointJson.Default.IEnumerableJobStatus);
    }

    public async Task<IResult> GetJob(string name, CancellationToken aborted)
    {
        var jobs = await operations.GetJobsAsync(aborted).ConfigureAwait(false);
        var job = jobs.FirstOrDefault(one => one.Name == name)
            ?? throw new RaftRequestException(RequestFailure.Rejected, JobTable.DescribeMissing(name));
        return Results.Json(job, EndpointJson.Default.JobStatus);
    }

    public Task<IResult> Run(string name, HttpRequest request, CancellationToken aborted) =>
        AnswerAsync(operations.RunJobAsync(name, AuditLog.GetAuthor(request), aborted), aborted);

    public Task<IResult> Pause(string name, HttpRequest request, CancellationToken aborted) =>
        AnswerAsync(operations.PauseJobAsync(name, AuditLog.GetAuthor(request), aborted), aborted);

    public Task<IResult> Resume(string name, HttpRequest request, CancellationToken aborted) =>
        AnswerAsync(operations.ResumeJobAsync(name, AuditLog.GetAuthor(request), aborted), aborted);

    public Task<IResult> Skip(string name, string occurrence, HttpRequest request, CancellationToken aborted) =>
        DateTimeOffset.TryParse(occurrence, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? AnswerAsync(operations.SkipJobAsync(name, time, AuditLog.GetAuthor(request), aborted), aborted)
            : throw new BadHttpRequestException("The occurrence is not a valid time: write it like 2027-03-01T03:00:00Z");

    public Task<IResult> Remove(string name, CancellationToken aborted) => AnswerAsync(operations.RemoveJobAsync(name, aborted), aborted);

    private async Task<IResult> AnswerAsync(Task change, CancellationToken aborted)
    {
        await change.ConfigureAwait(false);
        return await new RaftEndpoints(operations).GetStatus(aborted).ConfigureAwait(false);
    }
}
