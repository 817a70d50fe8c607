using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Logs the transitions of a node, counts its elections, and measures its requests.</summary>
internal sealed class NodeTelemetry(NodeEventLogger eventLogger, RaftMetrics metrics, NodeHistory history, TimeProvider time)
    : INodeTelemetry
{
    /// <summary>The source of all traces of RxRaft.</summary>
    public static readonly ActivitySource Source = new(
        RaftMetrics.MeterName, typeof(RaftNode).Assembly.GetName().Version?.ToString(3) ?? "");

    private string campaignReason = MetricTagValues.NoLeader;       // why the node started its current campaign
    private NodeState? latestState;

    /// <inheritdoc/>
    public LatencySampler? ProposalLatency => history.Proposals;

    /// <inheritdoc/>
    public bool MeasuresProposals => metrics.MeasuresProposals || Source.HasListeners();

    /// <inheritdoc/>
    public void OnTransition(Transition transition)
    {
        latestState = transition.State;
        for (var i = 0; i < transition.Reasons.Count; i++) CountElection(transition.Reasons[i]);
        metrics.RoundTrips.Observe(transition.State);
        history.OnTransition(transition);
        eventLogger.LogTransition(transition);
    }

    /// <inheritdoc/>
    public Task<TResult> MeasureProposal<TResult>(Func<Task<TResult>> propose) =>
        MeasureAsync(propose, _ => MetricTagValues.Applied);

    /// <inheritdoc/>
    public Task<RequestOutcome<TResult>> MeasureProposalAttempt<TResult>(Func<Task<RequestOutcome<TResult>>> propose) =>
        MeasureAsync(propose, MetricTagValues.ForOutcome);

    /// <inheritdoc/>
    public Task<T> MeasureReads<T>(int count, Func<Task<T>> read, Func<T, bool>? isConfirmed = null)
    {
        var sample = history.Reads?.Start(count);
        var startedAt = metrics.MeasuresReads ? time.GetTimestamp() : default(long?);
        var result = read();
        sample?.StopAfter(result);
        if (startedAt is { } start) RecordWhenEnded(result, count, isConfirmed, start);
        return result;
    }

    private void RecordWhenEnded<T>(Task<T> read, int count, Func<T, bool>? isConfirmed, long startedAt) => _ = read.ContinueWith(
        _ => metrics.RecordReads(MetricTagValues.ForRead(read, isConfirmed), count, time.GetElapsedTime(startedAt)),
        CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private async Task<T> MeasureAsync<T>(Func<Task<T>> propose, Func<T, string> getOutcome)
    {
        var activity  = StartActivity();
        var startedAt = time.GetTimestamp();
        var outcome   = "";
        try
        {
            var result = await propose().ConfigureAwait(false);
            outcome = getOutcome(result);
            return result;
        }
        catch (Exception failure)
        {
            outcome = MetricTagValues.ForOutcome(failure);
            ExceptionSafeTelemetry.Invoke(() => activity?.AddException(
                FailureText.Redact(failure), new TagList { { "exception.type", failure.GetType().ToString() } }));
            throw;
        }
        finally
        {
            metrics.RecordProposal(outcome, time.GetElapsedTime(startedAt));
            if (activity is not null) ExceptionSafeTelemetry.Invoke(() => CompleteActivity(activity, outcome));
        }
    }

    private static Activity? StartActivity()
    {
        var callerActivity = Activity.Current;
        try
        {
            return Source.StartActivity("rxraft.propose");
        }
        catch (Exception)
        {
            Activity.Current = callerActivity;              // a listener threw: the proposal is not traced
            return null;
        }
    }

    private void CompleteActivity(Activity activity, string outcome)
    {
        using var stopsAtEnd = activity;
        if (latestState is { } state)
        {
            activity.SetTag("rxraft.node.id", (long)state.Self.Value);
            activity.SetTag("rxraft.term", (long)state.CurrentTerm.Value);
        }

        activity.SetTag("rxraft.proposal.outcome", outcome);
        activity.SetStatus(outcome == MetricTagValues.Applied ? ActivityStatusCode.Ok : ActivityStatusCode.Error, outcome);
    }

    /// <remarks>The cause of a campaign precedes its start in the reasons of a transition.</remarks>
    private void CountElection(Reason reason)
    {
        if (reason is Reason.LeaderTimedOut timeout)
            campaignReason = timeout.Leader.IsSome ? MetricTagValues.LeaderTimeout : MetricTagValues.NoLeader;
        if (reason is Reason.LeaderRefusedConnection) campaignReason = MetricTagValues.ConnectionRefused;
        if (reason is Reason.CampaignUndecided) campaignReason = MetricTagValues.Undecided;
        if (reason is Reason.PreVoteStarted) metrics.CountPreVote(campaignReason);
        if (reason is Reason.ElectionStarted) metrics.CountElection(campaignReason);
        if (reason is Reason.TransferAccepted) metrics.CountElection(MetricTagValues.Transfer);
        if (reason is Reason.ElectionWon) metrics.CountElectionWon();
    }
}
