using System.Collections.Generic;
using RxRaft.Samples.Playground;

namespace RxRaft.Tests;

/// <summary>Runs a golden file, and prints what happens. Golden/README.md describes the commands.</summary>
internal sealed class GoldenScript
{
    private readonly List<string> output = [];
    private readonly GoldenInterpreter interpreter;
    private GoldenFilter filter = GoldenFilter.Nothing;

    private GoldenScript(Func<NodeState, Input, Transition> step) =>
        interpreter = new(step, currentEvent => output.AddRange(filter.GetLines(currentEvent)), PrintResult);

    /// <summary>Runs all commands, and returns the file with the actual output.</summary>
    /// <param name="file">The file.</param>
    /// <param name="step">The algorithm.</param>
    /// <exception cref="GoldenException">A command is wrong, or cannot be executed.</exception>
    public static GoldenFile Run(GoldenFile file, Func<NodeState, Input, Transition> step)
    {
        var script = new GoldenScript(step);
        return file with { Blocks = toSeq(file.Blocks.Select(block => block with { Output = script.Run(block.Commands) }).ToArray()) };
    }

    private Seq<string> Run(Seq<GoldenCommand> commands)
    {
        output.Clear();
        foreach (var command in commands)
        {
            try
            {
                if (command.Name == "show") filter = GoldenFilter.Parse(command, command.ReadAllArguments());
                else if (command.Name == "logs") PrintForEachNode(DescribeLog);
                else if (command.Name == "roles") PrintForEachNode(DescribeRole);
                else interpreter.Execute(command);
                command.RequireNothingLeft();
            }
            catch (PropertyViolationException violation)
            {
                output.Add($"VIOLATED: {violation.Property}");
            }
            catch (InvalidOperationException exception)
            {
                throw command.CreateError(exception.Message);
            }
        }

        return toSeq(output.ToArray());
    }

    private void PrintResult(NodeId node, string result) =>
        output.Add($"{Transcript.FormatTime(interpreter.Cluster.Now),14}  {node}  client: {result}");

    private void PrintForEachNode(Func<SimulatedCluster, NodeId, string> describe) =>
        output.AddRange(toSeq(interpreter.Cluster.Nodes).Map(node => describe(interpreter.Cluster, node)));

    /// <summary>Returns the terms of the durable log entries, as in the figures of the dissertation: <c>S1  1 1 2</c>.</summary>
    /// <remarks><c>[T1#5]</c> at the beginning stands for the entries that only the snapshot contains.</remarks>
    private static string DescribeLog(SimulatedCluster cluster, NodeId node)
    {
        var log = cluster.GetDurableState(node).Log;
        var terms = log.EntriesAfter(log.Base.Index).Map(entry => $"{entry.Term.Value}");
        return $"{node}  {string.Join(' ', log.Base == LogPosition.Zero ? terms : $"[{log.Base}]".Cons(terms))}".TrimEnd();
    }

    private static string DescribeRole(SimulatedCluster cluster, NodeId node)
    {
        var state = cluster.GetState(node);
        return cluster.IsRunning(node)
            ? $"{node}  {state.Role.Name} in {state.CurrentTerm}, {state.Configuration}, committed up to {state.CommitIndex}"
            : $"{node}  not running";
    }
}
