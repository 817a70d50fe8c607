using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Threading.Tasks;
using Jobs = System.Collections.Immutable.ImmutableSortedDictionary<string, RxRaft.Verification.ReplicaCommand.Job>;

namespace RxRaft.Verification;

/// <summary>Shows the state that one node finds in a directory, so that tests can compare processes with different cultures.</summary>
internal static class ReplicaCommand
{
    private const string Description = """
        Starts one node in a directory, and fills it with a snapshot and further commands if it is empty. For tests of cultures.
        Prints how this process sorts and its time zone, then all that the state machine can observe of its state.
        """;

    public static Cli.Command Create()
    {
        var directory = new Cli.Argument<string>("directory") { Description = "The directory of the storage." };
        var command = new Cli.Command("replica", Description) { directory };
        command.SetAction((input, _) => RunAsync(input.GetRequiredValue(directory)));
        return command;
    }

    private static async Task RunAsync(string directory)
    {
        var (id, cluster) = (new NodeId(1), ClusterConfiguration.Of(1));
        using var storage = FileStorage.Open(directory, new ClusterName("jobs"), id);
        await using var node = RaftNode.Start(
            new()
            {
                Id = id,
                InitialConfiguration = cluster,
                Transport = new InMemoryNetwork(cluster).Connect(id),
                Storage = storage,
                Protocol = ProtocolOptions.Paper,
            },
            new JobList());

        var jobs = node.GetClient<Jobs>();
        if ((await jobs.ReadStateAsync()).IsEmpty)
        {
            // Only a culture finds the two spellings of é equal.
            foreach (var name in (string[])["Backup", "archive", "zip", "\u00E9", "e\u0301"]) await jobs.ProposeAsync(CreateCommand(name));
            var outcome = await node.Operators.TryTakeSnapshot();
            if (outcome is not RequestOutcome.Done) throw new InvalidOperationException($"{outcome}");
            foreach (var name in (string[])["tidy", "Index", "index"]) await jobs.ProposeAsync(CreateCommand(name));
        }

        var offset = TimeZoneInfo.Local.GetUtcOffset(DateTime.UnixEpoch).Hours;
        Console.WriteLine(FormattableString.Invariant($"{string.Join(' ', "z t a B".Split().Order())}, UTC{offset:+0;-0}"));
        foreach (var (name, job) in await jobs.ReadStateAsync())
            Console.WriteLine($"{name} {job.Due.Ticks} {job.Due.Kind} {job.Tags.Contains("INDEX")} {string.Join(',', job.Tags)}");
    }

    private static AddJob CreateCommand(string name) => new(name, DateTime.UnixEpoch.ToLocalTime(), ["zip", "Tidy", "index"]);

    internal sealed record Job(DateTime Due, IReadOnlySet<string> Tags);

    [RaftCommand("add")]
    private sealed record AddJob(string Name, DateTime Due, SortedSet<string> Tags) : ICommand<Jobs, int>
    {
        public (Jobs, int) Apply(Jobs jobs, ApplyContext context) =>
            (jobs.Add(Name, new(Due, Tags.Take(2).ToImmutableSortedSet(StringComparer.OrdinalIgnoreCase))), jobs.Count);
    }

    private sealed class JobList : RaftStateMachine<Jobs>
    {
        public override Jobs InitialState => Jobs.Empty.WithComparers(StringComparer.Ordinal);
    }
}
