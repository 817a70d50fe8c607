namespace RxRaft;

/// <summary>A pending read of the state machine's state.</summary>
internal interface IPendingRead
{
    /// <summary>Reads the state on the current thread, which applies commands, and completes the request.</summary>
    void Read();
}

/// <inheritdoc cref="IPendingRead"/>
internal sealed class PendingRead<T>(RequestId request, Func<T> read) : AwaitedRequest<T>(request), IPendingRead
{
    private Exception? failure;

    public void Read()
    {
        T result = default!;
        try
        {
            result = read();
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
