using System.Globalization;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>A process that measures a cluster on request, so that two builds of RxRaft can be measured in short turns.</summary>
internal sealed class ClusterProcess(TestProcess process) : IDisposable
{
    private static readonly TimeSpan SampleDuration = TimeSpan.FromSeconds(0.3);

    /// <param name="program">The path of RxRaft.Benchmarks.dll in a build.</param>
    /// <param name="omitted">The optimization that this build leaves out; see optimizations.txt.</param>
    public static ClusterProcess Start(string program, string omitted) => new(ProcessCluster.StartServer(
        Programs.Dotnet(program, "cluster", "--serve").WithEnvironmentVariables(variables => variables.Set("RXRAFT_OMIT", omitted))));

    /// <summary>Answers the requests on the standard input. Runs in the started process.</summary>
    public static async Task ServeAsync()
    {
        IBenchmarkCluster? cluster = null;
        while ((await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning))?.Split(' ') is [var verb, .. var words])
        {
            var numbers = System.Array.ConvertAll(words, word => int.Parse(word, CultureInfo.InvariantCulture));
            var sample = default(CommitSample);
            if (verb == "new")
            {
                if (cluster is not null) await cluster.DisposeAsync();
                cluster = await RxRaftCluster.StartAsync((StorageKind)numbers[0]);
            }
            else sample = await CommitSample.MeasureAsync(cluster!, numbers[0], SampleDuration, numbers is [_, var bytes] ? bytes : 64);
            Console.WriteLine(FormattableString.Invariant($"{sample.PerSecond} {sample.Cpu} {sample.Bytes} {sample.P99}"));
        }
        if (cluster is not null) await cluster.DisposeAsync();
    }

    public void StartCluster(StorageKind storage) => Request($"new {(int)storage}");

    public (double PerSecond, double Bytes) Measure(int callers) => Request($"measure {callers}");

    public void Dispose()
    {
        process.CloseInput();
        process.Exited.Wait();
        process.Dispose();
    }

    private (double PerSecond, double Bytes) Request(string request)
    {
        process.SendLine(request);
        var line = process.ReadLineAsync();
        if (!line.Wait(TimeSpan.FromMinutes(1))) process.Kill();
        var answer = line.Result?.Split(' ') ?? throw new InvalidOperationException($"The measured process has not answered '{request}'");
        return (double.Parse(answer[0], CultureInfo.InvariantCulture), double.Parse(answer[2], CultureInfo.InvariantCulture));
    }
}
