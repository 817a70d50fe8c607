using System.IO;

namespace RxRaft.Verification;

/// <summary>Plants the defects of <c>defects.txt</c> one at a time, and reports which tests and searches detect them.</summary>
internal static class DefectsCommand
{
    private const string HelpText = """
        Plants defects in a copy of the sources, one at a time, and reports which detectors detect them.

          dotnet run -c Release --project tests/RxRaft.Verification -- defects [options]

          --only NUMBERS      plant only these defects, such as 28,51 or 1-6 (default: all)
          --with DETECTORS    run only these detectors: core, simulation, runtime, swarm, checker (all)
          --all               run all detectors for each defect; by default only until one detects it
          --results FILE      save each result, and skip all runs with a saved result: an interrupted program can continue.
                              A changed defect is run again; changes elsewhere in the sources are not detected
          --markdown FILE     write a table of all saved results
          --list              only print the titles of the defects
          --help              show this text

        Exit codes: 0 all defects are detected, 1 a defect is not detected, 2 invalid arguments, or the sources do not build.
        """;

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static int Run(string[] args)
    {
        if (args is ["--help" or "-h"])
        {
            Console.WriteLine(HelpText);
            return ExitCode.Success;
        }

        var defects = Defect.ParseList(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Defects", "defects.txt")));
        return DefectsOptions.Parse(args, defects).Match(options => Run(options, defects), error =>
        {
            Console.Error.WriteLine($"{error} (see --help)");
            return ExitCode.InvalidArguments;
        });
    }

    private static int Run(DefectsOptions options, Seq<Defect> defects)
    {
        try
        {
            var results = ResultFile.Open(options.ResultPath);
            if (options.ListOnly) options.Defects.Iter(defect => Console.WriteLine(defect));
            var exitCode = options.ListOnly ? ExitCode.Success : new DefectTable(options, FindRepository(), results).Run();
            options.MarkdownPath.IfSome(path => File.WriteAllText(path, MarkdownReport.Create(defects, results)));
            return exitCode;
        }
        catch (Exception error) when (error is FormatException or IOException)
        {
            Console.Error.WriteLine(error.Message);
            return ExitCode.InvalidArguments;
        }
    }

    /// <summary>Returns the root of the sources that this program was built from.</summary>
    public static string FindRepository()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (directory is not null && !File.Exists(Path.Combine(directory.FullName, "RxRaft.sln"))) directory = directory.Parent;
        return directory?.FullName ?? throw new IOException($"RxRaft.sln is in no directory above {AppContext.BaseDirectory}");
    }
}
