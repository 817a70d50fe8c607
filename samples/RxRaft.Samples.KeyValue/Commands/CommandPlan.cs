using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>How to execute a request.</summary>
internal closed record CommandPlan
{
    /// <summary>A replicated change. Consecutive writes of a pipeline become one command of the log.</summary>
    /// <param name="CreateReply">Converts the result to the reply.</param>
    public sealed record Write(Change Change, Func<ChangeResult, Reply> CreateReply) : CommandPlan;

    /// <summary>A linearizable read. Consecutive reads of a pipeline use the same store, for up to 1 MiB of replies.</summary>
    /// <param name="CreateReply">Computes the reply from the store.</param>
    public sealed record Read(Func<Store, Reply> CreateReply) : CommandPlan;

    /// <summary>A command that this node executes without the cluster.</summary>
    public sealed record Local(Func<ClientSession, Reply> Execute) : CommandPlan;

    /// <summary>A command that this node executes without the cluster, asynchronously.</summary>
    public sealed record LocalAsync(Func<ClientSession, CancellationToken, Task<Reply>> ExecuteAsync) : CommandPlan;
}
