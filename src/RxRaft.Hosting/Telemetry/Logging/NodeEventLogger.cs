using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Logs the transitions of a node and the events of its transport.</summary>
internal sealed class NodeEventLogger(NodeId self, ILogger nodeLogger, ILogger transportLogger)
{
    /// <summary>For each excluded follower, the last term in which a warning was logged.</summary>
    private Map<Ascending<NodeId>, NodeId, Term> loggedExclusions = [];

    private (string Text, MonotonicTime At) loggedQuorumLoss = ("", MonotonicTime.Zero);

    private StartProgress? start;

    /// <summary>Logs all reasons of a transition in their order. Must not be called concurrently.</summary>
    public void LogTransition(Transition transition)
    {
        var term = transition.State.CurrentTerm;
        for (var i = 0; i < transition.Reasons.Count; i++)
        {
            var reason = transition.Reasons[i];
            var level  = IsAlreadyLogged(reason, term) ? LogLevel.Trace : EventLogLevels.GetLevel(reason);
            if (nodeLogger.IsEnabled(level)) nodeLogger.ReasonReported(level, self, term, reason.GetType().Name, reason);
            if (reason is Reason.CampaignUndecided campaign) LogQuorumLoss(transition.State, campaign);
        }

        (start, var report) = (start ?? StartProgress.Begin(transition.State)).Observe(transition.State);
        if (report is not null) nodeLogger.StartProgressed(self, report);
    }

    public void LogTransportEvent(TransportEvent transportEvent)
    {
        var level = EventLogLevels.GetLevel(transportEvent);
        if (transportLogger.IsEnabled(level))
            transportLogger.TransportEventReported(level, self, transportEvent.GetType().Name, new(transportEvent));
    }

    /// <summary>Logs a lost quorum when its description changes, and then once a minute.</summary>
    private void LogQuorumLoss(NodeState state, Reason.CampaignUndecided campaign)
    {
        if (QuorumLoss.Describe(state, campaign.GrantedBy.ConcatStrict(campaign.RejectedBy).Add(self)).Case is not string text) return;
        if (text == loggedQuorumLoss.Text && state.Now < loggedQuorumLoss.At + TimeSpan.FromMinutes(1)) return;

        loggedQuorumLoss = (text, state.Now);
        nodeLogger.QuorumLost(text);
    }

    /// <summary>
    /// A follower that has lost its storage is excluded again with every heartbeat. Limits the warnings to one in each term.
    /// </summary>
    private bool IsAlreadyLogged(Reason reason, Term term)
    {
        if (reason is not Reason.FollowerExcluded(var follower, _)) return false;
        if (loggedExclusions.Find(follower).Is(term)) return true;

        loggedExclusions = loggedExclusions.AddOrUpdate(follower, term);
        return false;
    }
}
