namespace RxRaft;

/// <summary>Takes each result of one state machine through the checks of its digest, and to its client. Not thread-safe.</summary>
/// <param name="stateMachine">Has the contracts of the results.</param>
/// <param name="applier">Its last entry is the one whose result this gets.</param>
/// <param name="requests">The clients that wait for results.</param>
/// <param name="checks">Get each result before its client does.</param>
internal sealed class ResultDispatcher<TState>(
    IStateMachine<TState> stateMachine, EntryApplier<TState> applier, PendingRequests requests, ReplicaChecks checks)
{
    private readonly ResultDigests<TState> digests = new(stateMachine);

    /// <summary>That of the last command that the state machine has run.</summary>
    private ResultDigest lastResult;

    /// <summary>Followers usually have none.</summary>
    public bool HasClients => requests.Count > 0;

    /// <inheritdoc cref="ReplicatedStateBuilder{TState}.ReviewOutcome"/>
    public RequestOutcome<RaftResult> Review(RequestOutcome<RaftResult> outcome)
    {
        lastResult = new(applier.Current.LastApplied, digests.Compute(outcome));
        return checks.Replay.Compare(lastResult) ?? outcome;
    }

    /// <summary>Records the digest of a result, whichever node has its client.</summary>
    /// <returns>The outcome for the client.</returns>
    public RequestOutcome<RaftResult> Record(EntryRun run, int offset, RequestOutcome<RaftResult> outcome)
    {
        // A repeated request gets a stored result, without a call of the state machine.
        var index = applier.Current.LastApplied;
        if (lastResult.Index != index)
        {
            if (outcome.IsApplied && checks.Answers.IsLost(run, offset)) outcome = AnswerGate.LostResult;
            lastResult = new(index, digests.Compute(outcome));
        }

        checks.Answers.Record(lastResult);
        return outcome;
    }

    /// <summary>Answers the request of an entry, if it has come from this node. Call it after <see cref="Record"/>.</summary>
    public void Answer(EntryRun run, int offset, Option<RequestOutcome<RaftResult>> outcome)
    {
        var entry = run.First;
        switch (entry.Payload)
        {
            case Payload.Command first when outcome.Case is RequestOutcome<RaftResult> answer:
                checks.Answers.Add(offset == 0 ? first.Request : PackedCommands.GetRequest(first, offset - 1), lastResult, answer);
                break;
            case Payload.ClaimStream claim:
                requests.Answer<StreamProgress>(claim.Request, applier.Current.LastClaim);
                break;
            case Payload.OpenSession openSession:
                requests.Answer(openSession.Request, new RequestOutcome<SessionId>.Applied(openSession.GetSessionId(entry.Index)));
                break;
        }
    }
}
