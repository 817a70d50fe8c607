using System.Linq;
using System.Reflection;
using LanguageExt.ClassInstances;

namespace RxRaft.Tool.Tests
{
    /// <summary>LanguageExt scans all types at most once in a process, so only new processes can show that nothing starts it.</summary>
    public sealed class TypeScanTests : IDisposable
    {
        private readonly string folder = Directory.CreateTempSubdirectory("rxraft-scan-").FullName;

        [Fact]
        [Trait(Category.Name, Category.Slow)]
        public async Task Nodes_hosts_clients_and_the_tool_do_not_start_the_type_scan_of_LanguageExt()
        {
            var bank = typeof(TypeScanTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(data => data.Key == "Bank");
            Assert.Contains("scanned: False", await Programs.Dotnet(bank.Value!, folder).RunAsync());

            var output = await Programs.Dotnet(typeof(ExitCode).Assembly.Location, "status", "--data", Path.Combine(folder, "hosted", "1"))
                .WithEnvironmentVariables(variables => variables.Set("DOTNET_STARTUP_HOOKS", typeof(StartupHook).Assembly.Location))
                .RunAsync();
            Assert.Contains("scanned: False", output);
        }

        public void Dispose() => Directory.Delete(folder, recursive: true);
    }
}

/// <summary>Runs in the process of the tool. The runtime finds it by this name, without a namespace.</summary>
internal static class StartupHook
{
    public static void Initialize() =>
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Console.WriteLine($"scanned: {ClassInstancesAssembly.singleton is not null}");
}
