using System.IO;

namespace RxRaft.Samples;

/// <summary>The <c>replay</c> command, which this sample shares with the tool rxraft.</summary>
internal static class ReplayProgram
{
    /// <returns>The command, or the first problem in one line.</returns>
    public static Either<string, Command> Parse(Seq<string> args) =>
        args.IsEmpty || args[0].StartsWith('-')
            ? Left<string, Command>("replay needs a journal: a file or a directory")
            : from arguments in Arguments.Read(JoinDiffValues(args.Tail), Seq("--until", "--break-on", "--diff"), flags: [])
              from options in ReplayOptions.Parse(args[0], arguments.Given.Find)
              select (Command)new Command.Replay(options);

    /// <returns>The exit code.</returns>
    public static int Run(ReplayOptions options, TextWriter output, TextWriter errors)
    {
        var printer = new ReplayPrinter(options, (_, _, lines) => lines.Iter(line => output.WriteLine(line)));
        try
        {
            return printer.Replay().Match(
                Left: problem => Fail(errors, problem, exitCode: 2),
                Right: exitCode => exitCode);
        }
        catch (FileNotFoundException exception)
        {
            return Fail(errors, exception.Message, exitCode: 2);
        }
        catch (Exception exception)
            when (exception is StorageCorruptionException or IOException or UnauthorizedAccessException)
        {
            return Fail(errors, NodeEvents.GetMessage(exception), exitCode: 1);
        }
    }

    private static int Fail(TextWriter errors, string problem, int exitCode)
    {
        errors.WriteLine(problem);
        return exitCode;
    }

    /// <summary>Joins the two values of --diff, because <see cref="Arguments"/> expects one value per option.</summary>
    private static Seq<string> JoinDiffValues(Seq<string> args)
    {
        var all  = args.ToArray();
        var diff = System.Array.IndexOf(all, "--diff");
        return diff < 0 || diff + 2 >= all.Length || all[diff + 2].StartsWith('-')
            ? args
            : toSeq([.. all[..(diff + 1)], all[diff + 1] + " " + all[diff + 2], .. all[(diff + 3)..]]);
    }
}
