using System.Globalization;
using System.IO;
using System.Linq;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Verification;

/// <summary>Runs the model checker and prints its result.</summary>
internal static class CheckCommand
{
    public static int Run(string[] args) => Run(args, Console.Out, Console.Error);

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static int Run(string[] args, TextWriter output, TextWriter errors)
    {
        if (args.Contains("--help") || args.Contains("-h"))
        {
            output.WriteLine(CheckArguments.HelpText);
            return ExitCode.Success;
        }

        return CheckArguments.Parse(args).Match(
            options => Check(options with { OnProgress = progress => output.WriteLine(progress) }, output),
            error =>
            {
                errors.WriteLine(error);
                return ExitCode.InvalidArguments;
            });
    }

    private static int Check(CheckOptions options, TextWriter output)
    {
        var result = ModelChecker.Run(options);
        var components = result.ComponentCounts;
        output.WriteLine(result);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{result.Transitions:N0} transitions; {components.Nodes:N0} states of single nodes, {components.Messages:N0} messages, "
            + $"{components.Steps:N0} steps of single nodes; {result.SymmetryCount} symmetries; "
            + $"liveness checked in {result.LivenessCheckedStates:N0} states; "
            + $"probability that a state was missed: at most {result.CollisionProbability:E1}"));
        if (result.Counterexample.Case is not Counterexample violation) return ExitCode.Success;

        output.WriteLine();
        output.WriteLine(violation.Trace.ToTranscript());
        output.WriteLine("```mermaid");
        output.Write(violation.Trace.ToMermaid());
        output.WriteLine("```");
        return ExitCode.Failure;
    }
}
