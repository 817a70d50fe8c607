namespace RxRaft;

/// <summary>A pending read of the state machine's state.</summary>
internal interface IPendingRead<in TState>
{
    /// <summary>Reads the state on the current thread, which applies commands, and completes the request.</summary>
    void Read(TState state);
}

/// <inheritdoc cref="IPendingRead{TState}"/>
internal sealed class PendingRead<TState, T>(RequestId request, Func<TState, T> read) : AwaitedRequest<T>(request), IPendingRead<TState>
{
    private Exception? failure;

    public void Read(TState state)
    {
        T result = default!;
        try
        {
            result = read(state);
        }
        catch (Exception exception)
        {
            failure = exception;        // an exception of the caller's own function goes to the caller
        }

        Answer(new RequestOutcome<T>.Applied(result));
    }

    public override void OnOutcome(RequestOutcome<T> outcome)
    {
        if (failure is null) base.OnOutcome(outcome);
        else OnFailure(failure);
    }
}
