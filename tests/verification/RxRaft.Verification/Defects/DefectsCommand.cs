using System.IO;

namespace RxRaft.Verification;

/// <summary>Plants the defects of <c>defects.txt</c> one at a time, and reports which tests and searches detect them.</summary>
internal static class DefectsCommand
{
    private const string Description = """
        Plants defects in a copy of the sources, one at a time, and reports which detectors detect them.
        Exit codes: 0 all defects are detected, 1 a defect is not detected, 2 invalid arguments, or the sources do not build.
        """;

    public static Cli.Command Create() => new Cli.Command("defects", Description).WithAction(
        DefectsArguments.Options, input => DefectsArguments.Read(input, ReadDefects()), (options, _) => Run(options, ReadDefects()));

    private static Seq<Defect> ReadDefects()
    {
        var report = Read("README.md");
        return Defect.ParseList(Read("defects.txt"))
            .Map(defect => defect with { LastDetection = LastDetection.Find(report, defect.Number) }).Strict();

        static string Read(string file) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Defects", file));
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
