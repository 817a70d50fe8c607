using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Xunit.Abstractions;
using Xunit.Sdk;

/// <summary>Runs the xunit tests of one assembly in this process. ../common.sh describes the environment variables.</summary>
internal sealed class TestRun(Assembly assembly)
    : Xunit.LongLivedMarshalByRefObject, IMessageSink, ITestFrameworkDiscoveryOptions, ITestFrameworkExecutionOptions
{
    private readonly BlockingCollection<IMessageSinkMessage> messages = [];
    private readonly XunitTestFramework framework = new(new NullMessageSink());

    /// <returns>The exit code: 0 if the pattern matches a test, and all tests that were not left out have passed.</returns>
    public int Run(string pattern)
    {
        Environment.CurrentDirectory = AppContext.BaseDirectory;
        var watch = Stopwatch.StartNew();
        var tests = Discover(pattern);
        if (tests.Count == 0)
        {
            Console.WriteLine($"No test of {assembly.GetName().Name} matches '{pattern}'. Slow tests need RXRAFT_TESTS=all.");
            return 1;
        }

        var leftOut = Environment.GetEnvironmentVariable("RXRAFT_LEFT_OUT") is { Length: > 0 } excluded
            ? tests.RemoveAll(test => Regex.IsMatch(test.DisplayName, excluded))
            : 0;
        var (passed, failed, unfinished) = Execute(tests);
        Console.WriteLine($"== {assembly.GetName().Name}: {passed} passed, {failed} failed, {unfinished} unfinished, {leftOut} left out, "
            + $"{watch.Elapsed.TotalSeconds:0} s ({RuntimeInformation.RuntimeIdentifier}, {Environment.Version})");
        return passed > 0 && failed + unfinished == 0 ? 0 : 1;
    }

    public bool OnMessage(IMessageSinkMessage message) => messages.TryAdd(message);

    /// <summary>Leaves every option of xunit at its default.</summary>
    public T GetValue<T>(string name) => default!;

    public void SetValue<T>(string name, T value) { }

    private List<ITestCase> Discover(string pattern)
    {
        string[] needingServers = ["Redis", "Postgres"];
        string[] omitted = Environment.GetEnvironmentVariable("RXRAFT_TESTS") == "all" ? needingServers : [.. needingServers, "Slow"];
        framework.GetDiscoverer(Reflector.Wrap(assembly)).Find(includeSourceInformation: false, this, this);
        return messages.GetConsumingEnumerable()
            .TakeWhile(message => message is not IDiscoveryCompleteMessage)
            .OfType<ITestCaseDiscoveryMessage>()
            .Select(found => found.TestCase)
            .Where(test => Regex.IsMatch(test.DisplayName, pattern))
            .Where(test => !test.Traits.Values.Any(categories => categories.Intersect(omitted).Any()))
            .ToList();
    }

    private (int Passed, int Failed, int Unfinished) Execute(List<ITestCase> tests)
    {
        var maxSilence = TimeSpan.FromSeconds(int.Parse(Environment.GetEnvironmentVariable("RXRAFT_HANG_SECONDS") ?? "150"));
        new Thread(() => framework.GetExecutor(assembly.GetName()).RunTests(tests, this, this)).Start();

        var (passed, failed, unfinished) = (0, 0, tests.Count);
        var running = new List<string>();
        while (messages.TryTake(out var message, maxSilence) && message is not ITestAssemblyFinished)
            switch (message)
            {
                case ITestStarting test: running.Add(test.Test.DisplayName); break;
                case ITestFinished test: running.Remove(test.Test.DisplayName); break;
                case ITestCaseFinished: unfinished--; break;
                case ITestPassed: passed++; break;
                case IFailureInformation failure:
                    failed++;
                    Console.WriteLine($"FAILED {(message as ITestMessage)?.Test.DisplayName}");
                    Console.WriteLine(ExceptionUtility.CombineMessages(failure));
                    Console.WriteLine(ExceptionUtility.CombineStackTraces(failure));
                    break;
            }

        foreach (var name in running) Console.WriteLine($"HANGS {name}");
        return (passed, failed, unfinished);
    }
}
