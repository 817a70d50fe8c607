namespace RxRaft.Samples;

/// <summary>A command of the command line, with its options.</summary>
internal closed record Command
{
    /// <summary>Prints the help text.</summary>
    public sealed record Help(string Text) : Command;

    /// <summary>Shows a simulated cluster of five nodes in a terminal. Without a terminal: plays the scenario.</summary>
    /// <param name="Speed">Simulated time relative to real time; none for the default of the view.</param>
    public sealed record Simulate(Option<double> Speed) : Command;

    /// <summary>Plays the scenario in real time.</summary>
    /// <param name="Speed">Simulated time relative to real time.</param>
    public sealed record Scenario(double Speed) : Command;

    /// <summary>Plays the scenario in virtual time. The same seed always gives the same output.</summary>
    public sealed record SeededScenario(ulong Seed) : Command;

    /// <summary>Runs the election tests of the MIT Raft lab in virtual time.</summary>
    /// <param name="Rounds">The number of rounds of the third test.</param>
    /// <param name="Seed">The seed of all three tests.</param>
    public sealed record Lab(int Rounds, ulong Seed) : Command;

    /// <summary>Runs one node in this process.</summary>
    public sealed record Node(NodeOptions Options) : Command;

    /// <summary>Runs a cluster on this computer, with one process per node.</summary>
    public sealed record Cluster(ClusterOptions Options) : Command;
}
