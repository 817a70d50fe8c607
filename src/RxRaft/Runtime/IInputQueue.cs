namespace RxRaft;

/// <summary>Accepts a node's inputs from any thread, and processes them one at a time.</summary>
/// <remarks>Everything that runs in the queue runs exclusively, so the node needs no locks.</remarks>
internal interface IInputQueue
{
    /// <summary>
    /// Emits at the end of a batch of inputs: when no more inputs wait, or when the time slice of the thread is over. Queued writes then
    /// start, and buffered messages are sent.
    /// </summary>
    IObservable<Unit> BatchCompleted { get; }

    /// <summary>Emits all inputs, one at a time, each with its time. Starts when the queue is opened.</summary>
    /// <param name="inputSources">The sources of all inputs.</param>
    /// <param name="now">
    /// The node's clock. An input's time may be earlier than the time of its processing, but never earlier than its arrival.
    /// </param>
    IObservable<Input> ProcessInputs(InputSources inputSources, Func<MonotonicTime> now);

    /// <summary>Runs an action while no input is processed: at once if the queue is idle, otherwise after the waiting inputs.</summary>
    void RunExclusively(Action action);

    /// <summary>Starts the processing. The first batch starts the effects that the node needs when it boots.</summary>
    /// <returns>Dispose it to stop accepting inputs.</returns>
    IDisposable Open();
}
