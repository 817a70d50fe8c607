using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using static RxRaft.Benchmarks.CommandOptions;

namespace RxRaft.Benchmarks;

/// <summary>
/// The cost of a commit without transport and threads. Three nodes in this process pass their messages by method calls, so that the
/// caller's thread does the work of all three.
/// </summary>
internal static class InProcessCommitCost
{
    private const int Commits = 50_000;

    private static readonly Cli.Option<int?> RepsOption = CreateNumber<int>("--reps", "Number of samples (7).");

    public static Cli.Command CreateCommand() =>
        new Cli.Command("inline", "The cost of a commit without a network.") { RepsOption }.RunsAsync(RunAsync);

    private static async Task RunAsync(Cli.ParseResult input)
    {
        var configuration = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(configuration);
        var nodes   = configuration.Members.Select(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = configuration,
            Transport = network.Connect(id),
            Storage = new InMemoryStorage(),
            Settings = ProtocolSettings.Paper,
        }, new CountingStateMachine())).ToList();
        var elected = nodes.Select(node => node.Role.Where(role => role is NodeRole.Leader).Select(_ => node));
        var leader  = await elected.Merge().FirstAsync().ToTask();

        var samples = input.GetValue(RepsOption) ?? 7;
        for (var sample = 0; sample < samples; sample++)
        {
            var bytes = GC.GetTotalAllocatedBytes(precise: true);
            var start = Stopwatch.GetTimestamp();
            for (var commit = 0; commit < Commits; commit++) await leader.ProposeAsync(new byte[64]);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{Stopwatch.GetElapsedTime(start).TotalMicroseconds / Commits:F1} us per commit,"
                + $" {(GC.GetTotalAllocatedBytes(precise: true) - bytes) / Commits} bytes"));
        }

        foreach (var node in nodes) await node.DisposeAsync();
    }
}
