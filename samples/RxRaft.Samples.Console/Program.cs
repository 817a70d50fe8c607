using System.IO;

namespace RxRaft.Samples;

/// <summary>
/// RxRaft in a terminal: a simulated cluster, a scripted scenario, the MIT Raft lab, and real nodes in processes.
/// </summary>
internal static class Program
{
    private static int Main(string[] args) => Run(args, Console.Out, Console.Error, () => TerminalScreen.IsSupported);

    /// <param name="isTerminal">Whether the program can show a live view.</param>
    /// <returns>The exit code: 0 for success, 1 for a failure, 2 for invalid arguments.</returns>
    internal static int Run(string[] args, TextWriter output, TextWriter errors, Func<bool> isTerminal) =>
        CommandLine.Parse(toSeq(args)).Match(
            Left: problem => Print(errors, $"{problem}; see --help", exitCode: 2),
            Right: command => command switch
            {
                Command.Help(var text) => Print(output, text, exitCode: 0),
                Command.Simulate(var speed) when isTerminal() =>
                    SimulationProgram.Run(speed.IfNone(SimulationProgram.DefaultSpeed)),
                Command.Simulate(var speed) => ScenarioProgram.RunInRealTime(speed.IfNone(1), output, errors),
                Command.Scenario(var speed) => ScenarioProgram.RunInRealTime(speed, output, errors),
                Command.SeededScenario(var seed) => ScenarioProgram.RunInVirtualTime(seed, output, errors),
                Command.Lab(var rounds, var seed) => LabReport.Run(rounds, seed, output),
                Command.Node(var options) => NodeProgram.RunNode(options, output, errors, isTerminal),
                Command.Cluster(var options) => NodeProgram.RunCluster(options, output, errors, isTerminal),
                _ => throw new InvalidOperationException($"Unknown command: {command}"),
            });

    private static int Print(TextWriter writer, string text, int exitCode)
    {
        writer.WriteLine(text);
        return exitCode;
    }
}
