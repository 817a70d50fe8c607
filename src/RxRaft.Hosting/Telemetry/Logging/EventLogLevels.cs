using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Maps protocol reasons and transport events to log levels.</summary>
internal static class EventLogLevels
{
    /// <summary>
    /// Error: alarms.
    /// Warning: an operator should look at it. Information: elections, leaders, members and installed snapshots. Debug: single
    /// votes, rejections and own snapshots. Trace: everything that happens for each command.
    /// </summary>
    public static LogLevel GetLevel(Reason reason) => reason switch
    {
        Reason.MessageIgnored or Reason.EntriesAppended or Reason.FollowerMatched or Reason.CommitAdvanced => LogLevel.Trace,

        Reason.AlarmRaised => LogLevel.Error,
        Reason.AlarmCleared => LogLevel.Information,

        Reason.NodeRejected or Reason.WaitingToJoin => LogLevel.Warning,
        Reason.ClusterBootstrapped or Reason.LibraryLevelRaised or Reason.TimeoutsChanged => LogLevel.Information,
        Reason.AddressRecorded => LogLevel.Information,
        Reason.FeatureLevelRaised => LogLevel.Information,
        Reason.CommandFailed or Reason.ResultsDropped or Reason.ResultDiffers => LogLevel.Warning,

        Reason.SettingsWarning or Reason.FollowerExcluded or Reason.TransferAborted => LogLevel.Warning,

        Reason.MembershipChangeRolledBack or Reason.CatchUpAbandoned => LogLevel.Warning,

        Reason.LeaderImpaired => LogLevel.Warning,
        Reason.PreferredLeaderFound => LogLevel.Information,
        Reason.ObserverFailed => LogLevel.Debug,        // it was logged as a warning when it happened

        Reason.LeaderRefusedConnection or Reason.OldLeaseAwaited => LogLevel.Information,
        Reason.Started or Reason.LeaderTimedOut or Reason.ElectionStarted or Reason.ElectionWon or Reason.LeaseGained
            or Reason.SteppedDown or Reason.LeaderRecognised or Reason.MembershipChangeStarted or Reason.MembershipChangeEnded
            or Reason.ConfigurationAppended or Reason.TransferStarted or Reason.TransferTargetNotified or Reason.TransferAccepted
            or Reason.SnapshotInstalled or Reason.SnapshotNeeded => LogLevel.Information,

        // A node without connections starts a pre-vote several times a second.
        Reason.PreVoteStarted or Reason.CampaignUndecided or Reason.VoteRequestsResent or Reason.PreVoteCounted
            or Reason.VoteCounted or Reason.VoteGranted or Reason.VoteRejected or Reason.PreVoteGranted
            or Reason.PreVoteRejected or Reason.TermAdopted or Reason.StaleRequestRejected or Reason.AppendConflicted
            or Reason.EntriesDeleted or Reason.NextIndexDecreased or Reason.EntriesRejected or Reason.SnapshotStarted
            or Reason.LogCompacted or Reason.SnapshotIgnored or Reason.ProposalsRejected => LogLevel.Debug,

    };

    public static LogLevel GetLevel(TransportEvent transportEvent) => transportEvent switch
    {
        TransportEvent.Connected or TransportEvent.Disconnected or TransportEvent.DroppingEnded
            or TransportEvent.EventsSuppressed => LogLevel.Information,
        TransportEvent.Rejected or TransportEvent.ConnectFailed or TransportEvent.MessagesDropped
            or TransportEvent.UnknownMessageSkipped => LogLevel.Warning,
        TransportEvent.CertificatesRenewed => LogLevel.Information,
        TransportEvent.CertificateProblem problem => problem.PreventsConnections ? LogLevel.Error : LogLevel.Warning,
        TransportEvent.OperationFailed => LogLevel.Error,
    };
}
