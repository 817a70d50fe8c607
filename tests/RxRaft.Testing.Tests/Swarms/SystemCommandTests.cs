using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Verification;
using RxRaft.Verification.Application;

namespace RxRaft.Tests;

public sealed class SystemCommandTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Seeds_repeat_in_another_process()
    {
        string[] arguments = ["system", "--seeds", "4..7", "--threads", "1", "--allow-known"];
        var output = new StringWriter();

        var exitCode = CommandLine.Run(arguments, output, output);
        var other = TimedProcess.RunDotnet(".", TimeSpan.FromMinutes(10), typeof(CommandLine).Assembly.Location.Cons(toSeq(arguments)));

        Assert.Equal(ExitCode.Success, exitCode);
        Assert.Matches(@"(?s)^Troubles.*Alarms.*Failures by kind.*\n4 seeds, \d failed\s*$", $"{output}");
        Assert.Contains(Regex.Matches($"{output}", @"hash \w{16}").Single().Value, other.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Known_fault_does_not_hide_another_failure_of_its_seed() => Assert.Equal(
        ["wet: Safety, no flood", "NEW: Progress, no fire"], Diagnose(new KnownFault("wet", ["flood"], ["no flood"])));

    [Fact]
    public void Failure_that_stays_without_the_trouble_of_a_known_fault_is_new() =>
        Assert.Equal(["NEW: Safety, no flood"], Diagnose(new KnownFault("hot", ["fire"], ["no flood"])));

    [Fact]
    public void Known_trouble_that_breaks_another_rule_is_new() =>
        Assert.Equal(["NEW: Safety, no flood"], Diagnose(new KnownFault("wet", ["flood"], ["no fire"])));

    private static string[] Diagnose(KnownFault known)
    {
        var result = Swarm.Evaluate(seed: 6, swarm =>
        {
            var (hasFlood, hasFire) = (false, false);
            swarm.WithNodes(1, (_, services) => services.AddRaft(_ => { }))
                .Without(Troubles.Default)
                .With(new Trouble("flood", _ => hasFlood = true), new Trouble("fire", _ => hasFire = true))
                .Always("no flood", () => !hasFlood || swarm.Now < TimeSpan.FromSeconds(55))
                .Eventually("no fire", () => !hasFire, TimeSpan.Zero);
        });
        return [.. Diagnosis.Make(result, [known]).Select(diagnosis => diagnosis.Kind)];
    }
}
