using System.Globalization;
using System.IO;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Verification;

/// <summary>Runs the model checker and prints its result.</summary>
internal static class CheckCommand
{
    private const string Description = """
        Explores every state that a cluster can reach within bounds (model checker), and reports the first violated property.
        Prints the progress every ten seconds, and the shortest trace to a violation as a transcript and a Mermaid diagram.
        Exit codes: 0 an exhaustive search without a violation, 1 a violation or a search that stopped early, 2 invalid arguments.
        """;

    public static Cli.Command Create() => new Cli.Command("check", Description).WithAction(
        CheckArguments.Options, CheckArguments.Read,
        (options, console) => Check(options with { OnProgress = progress => console.Output.WriteLine(progress) }, console.Output));

    private static int Check(CheckOptions options, TextWriter output)
    {
        var result = ModelChecker.Run(options);
        var components = result.ComponentCounts;
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{result.Transitions:N0} transitions; {components.Nodes:N0} states of single nodes, {components.Messages:N0} messages, "
            + $"{components.Steps:N0} steps of single nodes; {result.SymmetryCount} symmetries; "
            + $"liveness checked in {result.LivenessCheckedStates:N0} states; "
            + $"probability that a state was missed: at most {result.CollisionProbability:E1}"));
        output.WriteLine(result);
        if (result.Counterexample.Case is not Counterexample violation) return result.IsExhaustive ? ExitCode.Success : ExitCode.Failure;

        output.WriteLine();
        output.WriteLine(violation.Trace.ToTranscript());
        output.WriteLine("```mermaid");
        output.Write(violation.Trace.ToMermaid());
        output.WriteLine("```");
        return ExitCode.Failure;
    }
}
