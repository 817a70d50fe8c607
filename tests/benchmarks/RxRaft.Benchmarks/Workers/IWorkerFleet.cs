using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>Three servers, and idle workers that each have their own client, connections and lease.</summary>
internal interface IWorkerFleet : IDisposable
{
    ServerCluster Servers { get; }

    /// <summary>Starts a worker. It may own nothing yet.</summary>
    Task AddAsync();

    /// <summary>Stops the newest workers.</summary>
    Task RemoveAsync(int count);

    /// <summary>Returns the number of workers that own something.</summary>
    Task<int> CountAsync();

    /// <summary>Stops the newest worker, and returns the time until others own what it had.</summary>
    Task<TimeSpan> HandOverAsync();
}
