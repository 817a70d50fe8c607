using System.IO;

namespace RxRaft.Verification;

/// <summary>Plants the defects of <c>defects.txt</c> one at a time, and checks that their tests fail.</summary>
internal static class DefectsCommand
{
    private const string Description = """
        Plants defects in copies of the libraries, one at a time, and checks that the test of each fails.
        Exit codes: 0 all are detected, 1 one is not, 2 invalid arguments, the sources do not build, or a test fails without a defect.
        """;

    public static Cli.Command Create() =>
        new Cli.Command("defects", Description).WithAction(DefectsArguments.Options, ReadOptions, (options, _) => Run(options));

    private static string GetPath(string file) => Path.Combine(SourceTree.Root, "tests/verification/RxRaft.Verification/Defects", file);

    private static Either<string, DefectsOptions> ReadOptions(Cli.ParseResult input)
    {
        try
        {
            return DefectsArguments.Read(input, Defect.ParseList(File.ReadAllText(GetPath("defects.txt"))));
        }
        catch (Exception error) when (error is FormatException or IOException)
        {
            return error.Message;
        }
    }

    private static int Run(DefectsOptions options)
    {
        try
        {
            return new DefectRun(options, SourceTree.Root, new(GetPath("results.tsv"))).Run();
        }
        catch (Exception error) when (error is FormatException or IOException)
        {
            Console.Error.WriteLine(error.Message);
            return ExitCode.InvalidArguments;
        }
    }
}
