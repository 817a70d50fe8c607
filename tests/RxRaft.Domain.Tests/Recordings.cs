namespace RxRaft.Domain;

/// <summary>Runs <see cref="UpgradeTest"/> for one release after the other, in a temporary directory.</summary>
internal sealed class Recordings : IDisposable
{
    private const string Request = "RXRAFT_RECORD";

    /// <summary>All tests share the environment variable.</summary>
    private static readonly Lock Gate = new();

    private readonly string folder = Directory.CreateTempSubdirectory("rxraft-").FullName;

    /// <summary>Records the highest level of a release, and replays the others.</summary>
    public UpgradeTestResult<TState> Release<TState>(Workload<TState> workload)
    {
        lock (Gate)
        {
            Environment.SetEnvironmentVariable(Request, $"{workload.StateMachine.Name}.level-{workload.StateMachine.MaxFeatureLevel}");
            try
            {
                return UpgradeTest.Run(workload, folder);
            }
            finally
            {
                Environment.SetEnvironmentVariable(Request, null);
            }
        }
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
