using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using RxRaft.Verification;

namespace RxRaft.Tests;

public sealed class SystemCommandTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Seeds_repeat_in_another_process()
    {
        string[] arguments = ["system", "--seeds", "4..7", "--threads", "1"];
        var output = new StringWriter();

        var exitCode = CommandLine.Run(arguments, output, output);
        var other = TimedProcess.RunDotnet(".", TimeSpan.FromMinutes(10), typeof(CommandLine).Assembly.Location.Cons(toSeq(arguments)));

        Assert.Equal(ExitCode.Success, exitCode);
        Assert.Matches(@"(?sm)^Faults.*Alarms.*Failures by kind.*\n4 seeds, 0 failed\s*$", $"{output}");
        Assert.Contains(Regex.Matches($"{output}", @"hash \w{16}").Single().Value, other.Output, StringComparison.Ordinal);
    }
}
