using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Tests;

/// <summary>Gives a test its own directory for recordings.</summary>
public abstract class RecordingTestBase : IDisposable
{
    protected string Folder { get; } = Directory.CreateTempSubdirectory("rxraft-").FullName;

    public void Dispose()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected string GetPath(int level, string machine = "main") => Path.Combine(Folder, $"{machine}.level-{level}.json");

    /// <summary>Records the new levels of a release, and replays the others.</summary>
    protected UpgradeTestResult<TState> Release<TState>(Workload<TState> workload) => UpgradeTest.RecordMissing(workload, Folder, 30);

    protected void AssertUnsafe<TState>(Workload<TState> workload, string pattern)
    {
        var message = Assert.Throws<PropertyViolationException>(() => Release(workload)).Message.ReplaceLineEndings(" ");
        Assert.True(Regex.IsMatch(message, pattern), message);      // Assert.Matches would cut the message
    }

    private protected static Workload<Balances> Pay(Wallet wallet) =>
        wallet.CreateWorkload((random, _) => new Payment($"account {random.NextInt(3)}", random.NextInt(20) - 5));

    /// <summary>Returns a release whose workload sends the given commands, and which has no other types of command.</summary>
    private protected static Workload<TState> Define<TState>(TState initial, params ICommand<TState>[] commands) =>
        Define(new Program<TState>(initial, [.. commands.Select(command => command.GetType())]), commands);

    private protected static Workload<TState> Define<TState>(Program<TState> program, params ICommand<TState>[] commands) =>
        new(program, (_, number, _) => commands[number % commands.Length]);

    private protected class Program<TState>(TState initial, params Type[] commands) : RaftStateMachine<TState>(commandTypes: commands)
    {
        public int Lowest { get; init; } = 1;

        public Func<TState, TState> Upgrade { get; init; } = state => state;

        public Func<TState, RaftTimer<TState>?> Timer { get; init; } = _ => null;

        public override TState InitialState => initial;

        public override int MinFeatureLevel => Lowest;

        public override TState UpgradeState(TState state, int featureLevel) => Upgrade(state);

        public override RaftTimer<TState>? GetNextTimer(TState state) => Timer(state);
    }
}
