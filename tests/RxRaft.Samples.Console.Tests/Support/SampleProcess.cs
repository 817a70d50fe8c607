using System.Collections.Generic;
using System.Text.RegularExpressions;
using System.Threading.Tasks;

namespace RxRaft.Samples;

/// <summary>The sample in its own process.</summary>
internal static class SampleProcess
{
    public static TestProcess Start(params IEnumerable<string> args) => new(CreateCommand(args));

    public static CliWrap.Command CreateCommand(params IEnumerable<string> args) =>
        Programs.Dotnet([typeof(NodeOptions).Assembly.Location, .. args]);

    /// <summary>Sends a command, and waits for its result.</summary>
    public static Task<Match> ExecuteCommand(this TestProcess node, string command, string pattern)
    {
        node.SendLine(command);
        return node.WaitForLine($"=> {command}: {pattern}");
    }
}
