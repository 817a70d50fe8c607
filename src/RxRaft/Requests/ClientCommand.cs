using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A command on its way to the cluster: what all its attempts repeat, and what they have shown. One thread at a time.</summary>
internal abstract class ClientCommand : PendingRequest<RaftResult>
{
    private int attemptsWithEffect;         // those that have not ended, or whose outcome does not exclude an effect

    protected ClientCommand() { }

    /// <summary>Creates the same command with the same history, for an attempt that must not get the outcome of an earlier one.</summary>
    protected ClientCommand(ClientCommand earlier) => (Prepared, Session, Request, attemptsWithEffect) =
        (earlier.Prepared, earlier.Session, earlier.Request, earlier.attemptsWithEffect);

    public PreparedCommand Prepared { get; set; }

    /// <summary>Null until the command has one.</summary>
    public ClientSession? Session { get; set; }

    /// <summary>Whether any attempt in the session may have applied the command, or may still do so.</summary>
    public bool MayBeApplied => attemptsWithEffect > 0;

    /// <summary>Returns the id of all attempts in the session. The first call takes the session's next number.</summary>
    public RequestId GetOrCreateRequest() => Request.HasSession ? Request : Request = new(Session!.Id, Session.CreateSequence());

    public void BeginAttempt() => attemptsWithEffect++;

    /// <summary>Records the outcome of an attempt. An attempt for which this is not called may have had an effect.</summary>
    public void EndAttempt(RequestOutcome<RaftResult> outcome)
    {
        if (outcome is RequestOutcome<RaftResult>.SessionExpired) Session?.HasExpired = true;
        if (outcome.HadNoEffect) attemptsWithEffect--;
    }

    /// <summary>Gives up the command's number: it was answered, or will not be repeated in this session.</summary>
    public void LeaveSession()
    {
        if (Request.HasSession) Session!.MarkCompleted(Request.Sequence);
        (Session, Request, attemptsWithEffect) = (null, default, 0);
    }

    /// <summary>Runs the next action of an attempt when a task has completed. If either fails, so does the attempt.</summary>
    public void ContinueAfter<T>(Task<T> task, Action<T> next) => _ = RunAfter(task, next);

    private async Task RunAfter<T>(Task<T> task, Action<T> next)
    {
        try
        {
            next(await task.ContinueInline());
        }
        catch (Exception failure)
        {
            OnFailure(failure);
        }
    }
}
