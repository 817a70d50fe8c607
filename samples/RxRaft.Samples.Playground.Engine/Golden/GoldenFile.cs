using LanguageExt;
using static LanguageExt.Prelude;

namespace RxRaft.Samples.Playground;

/// <summary>A block of a golden file: commands, the line <c>----</c>, and the expected output.</summary>
/// <param name="Comments">Comment lines, which begin with <c>#</c>, and empty lines before the commands.</param>
/// <param name="Commands">The commands; at least one.</param>
/// <param name="Output">The expected output. It ends with an empty line, or with the file.</param>
internal sealed record GoldenBlock(Seq<string> Comments, Seq<GoldenCommand> Commands, Seq<string> Output)
{
    /// <summary>The file and line of the first command.</summary>
    public string Location => Commands.Head.Location;

    /// <summary>The block as lines of the file.</summary>
    public IEnumerable<string> Lines =>
        [.. Comments, .. Commands.Map(command => command.Text), GoldenFile.Separator, .. Output];
}

/// <summary>A scenario with its expected output, in the format of cockroachdb/datadriven.</summary>
/// <param name="Blocks">The blocks. Each continues where the previous one ended.</param>
/// <param name="FinalComments">The comments after the last block.</param>
internal sealed record GoldenFile(Seq<GoldenBlock> Blocks, Seq<string> FinalComments)
{
    public const string Separator = "----";

    /// <summary>The content of the file.</summary>
    public string Text => string.Concat(Blocks.SelectMany(block => block.Lines).Concat(FinalComments).Select(line => line + '\n'));

    /// <exception cref="GoldenException">The text has a wrong format.</exception>
    public static GoldenFile Parse(string fileName, string text)
    {
        var lines    = text.TrimEnd('\n').Split('\n');
        var blocks   = new List<GoldenBlock>();
        var comments = new List<string>();
        var commands = new List<GoldenCommand>();
        for (var index = 0; index < lines.Length; index++)
        {
            var (line, location) = (lines[index], $"{fileName}:{index + 1}");
            if (line == Separator)
            {
                if (commands.Count == 0) throw new GoldenException(location, "there is no command before ----");
                var output = lines.Skip(index + 1).TakeWhile(next => next.Length > 0).ToArray();
                blocks.Add(new(toSeq(comments.ToArray()), toSeq(commands.ToArray()), toSeq(output)));
                index += output.Length;
                (comments, commands) = ([], []);
            }
            else if (line.Length > 0 && !line.StartsWith('#')) commands.Add(GoldenCommand.Parse(location, line));
            else if (commands.Count > 0) throw new GoldenException(location, $"---- is missing after '{commands[^1].Text}'");
            else comments.Add(line);
        }

        return commands.Count == 0
            ? new(toSeq(blocks.ToArray()), toSeq(comments.ToArray()))
            : throw new GoldenException(commands[^1].Location, $"---- is missing after '{commands[^1].Text}'");
    }
}

/// <summary>An error in a golden file.</summary>
/// <param name="location">The file and line.</param>
/// <param name="problem">What is wrong.</param>
internal sealed class GoldenException(string location, string problem) : Exception($"{location}: {problem}")
{
    /// <summary>The message without the location.</summary>
    public string Problem { get; } = problem;
}
