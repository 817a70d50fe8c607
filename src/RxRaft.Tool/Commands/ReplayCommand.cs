using System.CommandLine;

namespace RxRaft.Tool;

/// <summary>The command that shows what a node has done, from its journal.</summary>
internal static class ReplayCommand
{
    public static Command Create()
    {
        var journal = new Argument<string>("journal") { Description = "The directory of a journal, or one of its files." };
        return new Command("replay", "Show the journal of a node step by step, and check that this version does the same.")
        {
            journal,
            new Option<string>("--until") { HelpName = "step", Description = "Stop at this step, or at a time such as 1.5s." },
            new Option<string>("--break-on") { HelpName = "reason", Description = "Stop at a reason such as ElectionWon; show the state." },
            new Option<string[]>("--diff")
            {
                HelpName = "step step",
                Description = "Show only what has changed between two steps since the last start.",
                Arity = new(1, 2),
                AllowMultipleArgumentsPerToken = true,
            },
        }.WithAction((input, output, cancellationToken) =>
        {
            return ReplayOptions.Parse(input.GetRequiredValue(journal), name => FindValue(input, name))
                .Bind(options => new ReplayPrinter(options, Print).Replay())
                .Match(Right: code => (ExitCode)code, Left: problem => throw new ToolException(ExitCode.Usage, problem));

            void Print(string kind, ulong step, LanguageExt.Seq<string> lines)
            {
                cancellationToken.ThrowIfCancellationRequested();
                output.PrintItem(new { Kind = kind, Step = step, Lines = lines.ToArray() }, lines);
            }
        });
    }

    private static string? FindValue(ParseResult input, string name) =>
        input.GetResult(name) is { } option ? string.Join(' ', option.Tokens.Select(token => token.Value)) : null;
}
