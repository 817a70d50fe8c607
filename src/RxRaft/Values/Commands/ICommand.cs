namespace RxRaft;

/// <summary>A command for a state, with any type of result. Implement <see cref="ICommand{TState, TResult}"/>.</summary>
/// <typeparam name="TState">The state of a <see cref="RaftStateMachine{TState}"/>.</typeparam>
public interface ICommand<TState>;

/// <summary>A command with its own rule and its own type of result. It needs a <see cref="RaftCommandAttribute"/>.</summary>
/// <typeparam name="TState">The state of a <see cref="RaftStateMachine{TState}"/>.</typeparam>
/// <typeparam name="TResult">
/// What <c>ProposeAsync</c> returns for it. Results are kept for retries (§6.3), so they must be immutable. A snapshot drops a result that
/// cannot be written, is read back differently, or has more than 16 MiB; a repeated request may then get a
/// <see cref="ResultLostException"/>.
/// </typeparam>
public interface ICommand<TState, TResult> : ICommand<TState>
{
    /// <summary>Applies this command to a state.</summary>
    /// <param name="state">The state after the previous command. It must not be changed.</param>
    /// <param name="context">The feature level and the time of the command.</param>
    /// <returns>The new state, and the result for the caller.</returns>
    /// <remarks>
    /// §2.1. Every node calls it on its own copy of the command, on the thread that applies commands. The leader also tries the command
    /// of a timer in advance, on another thread. So it must depend only on the command and these arguments. If it throws or returns a null
    /// state, the state stays as it was, and the caller gets a <see cref="CommandFailedException"/>.
    /// </remarks>
    (TState State, TResult Result) Apply(TState state, ApplyContext context);
}
