using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>Three nodes in this process, connected by TCP on loopback, with an elected leader.</summary>
internal interface IBenchmarkCluster : IAsyncDisposable
{
    /// <summary>Proposes a command to the leader, and completes when they are committed.</summary>
    Task CommitAsync(byte[] command);
}
