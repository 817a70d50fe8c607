using Xunit.MicrosoftTestingPlatform;
using Xunit.Runner.InProc.SystemConsole;

namespace RxRaft.TestSupport;

/// <summary>Runs the tests of a project that has its own entry point.</summary>
internal static class TestProgram
{
    /// <remarks>The options of Microsoft.Testing.Platform begin with two hyphens, and those of xunit's own runner with one.</remarks>
    public static System.Threading.Tasks.Task<int> RunAsync(string[] arguments) =>
        System.Array.Exists(arguments, argument => argument.StartsWith("--", StringComparison.Ordinal))
            ? TestPlatformTestFramework.RunAsync(arguments, extensionRegistration: (_, _) => { })
            : ConsoleRunner.Run(arguments);
}
