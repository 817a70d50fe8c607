namespace RxRaft;

/// <summary>A pending read of the state machine's state.</summary>
internal interface IPendingRead<in TState>
{
    /// <summary>Reads the state on the current thread, which applies commands, and completes the request.</summary>
    void Read(TState state);
}

/// <inheritdoc cref="IPendingRead{TState}"/>
internal sealed class PendingRead<TState, T>(RequestId request, Func<TState, T> read, long deadline, PendingRequests requests)
    : PendingRequest<T>(request, deadline, requests), IPendingRead<TState>
{
    public void Read(TState state)
    {
        T result;
        try
        {
            result = read(state);
        }
        catch (Exception failure)
        {
            Fail(failure);      // an exception of the caller's own function goes to the caller
            return;
        }

        Answer(new RequestOutcome<T>.Applied(result));
    }
}
