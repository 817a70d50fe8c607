using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting.Records;

/// <summary>A command ends the process. Here it stops its node instead, and the test puts back the file of that moment.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class CrashingCommandTests : IAsyncDisposable
{
    private const string Poison = "poison";

    private readonly DurableHosts hosts;
    private byte[]? digestsAtCrash;
    private bool crashes = true;

    public CrashingCommandTests() => hosts = new(count: 1)
    {
        AddNode = (services, section) => services.AddRaft(section).AddStateMachine(new Crashing(this)),
    };

    private string DigestFile => Path.Combine(hosts.GetPath(S1), "digests");

    private ulong PoisonIndex { get; set; }

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public async Task Next_start_names_the_entry()
    {
        await CrashWhileServing();

        await hosts.Start(S1);

        var expected = $"before it had applied the entry at #{PoisonIndex} (command: ";
        Assert.Contains(hosts.GetLogRecords().Select(record => record.Message), line => line.Contains(expected, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Node_stays_up_after_two_more_crashes_and_a_restore_keeps_all_acknowledged_commands()
    {
        await CrashWhileServing();
        await StartAndCrash();
        await StartAndCrash();

        await hosts.Start(S1);
        await hosts.WaitForWarning(S1, $"has ended twice while it applied the entry at #{PoisonIndex} (command: ");
        Assert.Null(digestsAtCrash);

        var backup = await hosts.Save(await hosts.GetService<RaftOperations>().CreateBackupAsync(allowStale: true));
        await hosts.Wipe(S1);
        var options = new RestoreOptions { To = new BackupPoint.AtIndex(new(PoisonIndex - 1)), SkipsProbe = true };
        await DataDirectory.RestoreAsync(backup, hosts.GetPath(S1), S1, options);
        await hosts.Start(S1);
        Assert.Equal("a b c ", await GetNode().ProposeAsync("c"));
        Assert.DoesNotContain(hosts.GetLogRecords(), record => record.Message.Contains("The last run", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Node_that_was_killed_twice_at_a_command_tries_it_again()
    {
        await CrashWhileServing();
        await StartAndCrash();
        crashes = false;

        await hosts.Start(S1);

        Assert.Equal("a b poison c ", await GetNode().ProposeAsync("c"));
    }

    [Fact]
    public async Task Restart_of_a_stopped_node_tries_the_command_again()
    {
        await CrashWhileServing();
        await StartAndCrash();
        await StartAndCrash();
        await hosts.Start(S1);
        await hosts.WaitForWarning(S1, "has ended twice");
        await hosts.Stop(S1);
        crashes = false;

        await hosts.Start(S1);

        Assert.Equal("a b poison c ", await GetNode().ProposeAsync("c"));
    }

    private PlainNode<string, string, string> GetNode() => new(hosts.GetNode());

    private async Task CrashWhileServing()
    {
        await hosts.Start(S1);
        await GetNode().ProposeAsync("a");
        await GetNode().ProposeAsync("b");
        await Assert.ThrowsAnyAsync<RaftException>(() => GetNode().ProposeAsync(Poison));
        await EndProcess();
    }

    private async Task StartAndCrash()
    {
        await hosts.Start(S1);
        await EndProcess();
    }

    private async Task EndProcess()
    {
        await hosts.WaitFor(S1, state => state.HasAlarm(AlarmKind.ApplyStopped));
        await hosts.Stop(S1);
        await File.WriteAllBytesAsync(DigestFile, digestsAtCrash!);
        digestsAtCrash = null;
    }

    private void Crash(LogIndex index)
    {
        using var file = new FileStream(DigestFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        (digestsAtCrash, PoisonIndex) = (file.ReadRange(0, (int)file.Length), index.Value);
        throw new InsufficientExecutionStackException();
    }

    private sealed class Crashing(CrashingCommandTests test) : PlainStateMachine<string, string, string>
    {
        public override string InitialState => "";

        public override (string State, string Result) Apply(string state, string command, ApplyContext context)
        {
            if (command == Poison && test.crashes) test.Crash(context.Index);
            return ($"{state}{command} ", $"{state}{command} ");
        }
    }
}
