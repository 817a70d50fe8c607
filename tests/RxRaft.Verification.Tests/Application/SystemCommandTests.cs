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

    [Theory]
    [InlineData("20824000031")]     // a service hangs while the swarm tries its restart
    [InlineData("20824000438")]     // an owner dies between the cluster's permission and the start of its work
    [InlineData("20824000560")]     // a stall outlasts its fault
    [Trait(Category.Name, Category.Slow)]
    public void Checkers_accept_rare_but_correct_behaviour(string seed)
    {
        var output = new StringWriter();

        Assert.True(CommandLine.Run(["system", "--seeds", seed], output, output) == ExitCode.Success, $"{output}");
    }
}
