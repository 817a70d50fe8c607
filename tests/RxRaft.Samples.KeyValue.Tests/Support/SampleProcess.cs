using System.Collections.Generic;

namespace RxRaft.Samples.KeyValue;

/// <summary>The sample in its own process.</summary>
internal static class SampleProcess
{
    public static TestProcess Start(params IEnumerable<string> args) => new(CreateCommand(args));

    public static CliWrap.Command CreateCommand(params IEnumerable<string> args)
    {
        string[] arguments = [typeof(StoreOptions).Assembly.Location, .. args];
        var command = Programs.Dotnet(arguments);

        // Restores the reaction to Ctrl-C: background jobs of a shell, such as tests, ignore it, and so do their children.
        return OperatingSystem.IsLinux()
            ? Programs.Create("env", ["--default-signal=INT", command.TargetFilePath, .. arguments])
            : command;
    }
}
