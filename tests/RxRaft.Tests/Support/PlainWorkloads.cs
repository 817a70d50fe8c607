namespace RxRaft.Tests;

internal static class PlainWorkloads
{
    /// <param name="generate">Gets the random numbers of the run, and the number of the command.</param>
    public static Workload<TState> CreateWorkload<TState, TCommand, TResult>(
        this PlainStateMachine<TState, TCommand, TResult> machine, Func<SeededRandom, int, TCommand> generate) =>
        new(machine, (random, number, _) => machine.Wrap(generate(random, number)));
}
