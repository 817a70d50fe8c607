using System.Reactive.Concurrency;

namespace RxRaft.Coordination;

/// <summary>The state machine of the workers, as cold observables. Each subscription makes one attempt.</summary>
internal interface IWorkerConnection
{
    IObservable<WorkerResult> Propose(WorkerCommand command);

    IObservable<T> Observe<TArgument, T>(RaftQuery<WorkerTable, TArgument, T> query, TArgument argument);
}

/// <param name="results">Delivers the results of commands.</param>
internal sealed class WorkerConnection(IRaftClient<WorkerTable> client, IScheduler results) : IWorkerConnection
{
    public IObservable<WorkerResult> Propose(WorkerCommand command) =>
        RequestRetries.Request(() => client.ProposeInternalAsync(command), results);

    public IObservable<T> Observe<TArgument, T>(RaftQuery<WorkerTable, TArgument, T> query, TArgument argument) =>
        client.Observe(query.For(argument));
}
