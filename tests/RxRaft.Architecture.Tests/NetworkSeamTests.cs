using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Architecture;

/// <summary>The network code reaches the world only through <c>INetwork</c>, so that all of it runs in virtual time.</summary>
public sealed class NetworkSeamTests
{
    private const string Transport = "src/RxRaft/Network/Transport";

    private static readonly Regex World = new(string.Join('|',
        @"\b(Stopwatch|NodeClock|TimeProvider|TickCount\w*|DateTime(Offset)?\.\w*Now|Environment)\b",
        @"\b(Random\.Shared|new Random|Guid\.(NewGuid|CreateVersion7)|RandomNumberGenerator)\b",
        @"\b(Thread|ThreadPool|ThreadStarter|ObserverThreads|EventLoop|ProcessHeadroom|SemaphoreSlim|PeriodicTimer|Parallel)\b",
        @"\b(Task\.(Run|Delay|Yield|Factory)|ConfigureAwait|RunContinuationsAsynchronously|CancelAfter|CancelAsync|Channel\.Create\w+)\b",
        @"\b((Default|TaskPool|NewThread|ThreadPool|EventLoop)Scheduler|Scheduler\.Default|FromAsync|ToTask)\b",
        @"\b(Dns\.Get\w+|SslStream|NetworkStream|TcpClient|TcpListener|TcpSocket|new Socket|new Timer)\b",
        @"(Observable\.(Timer|Interval)|\.(Delay|Timeout|Throttle))\((?!.*[Ll]oop)"));     // Rx's default is the thread pool

    private static IEnumerable<SourceFile> AboveTheSeam => Repository
        .Files("*.cs", Transport, "src/RxRaft/Client/Remote", "src/RxRaft/Serving")
        .Where(file => !Regex.IsMatch(file.Path, $"^{Transport}/(Sockets|Tls)/"));

    [Fact]
    public void Only_the_driver_and_TLS_use_a_real_clock_thread_pool_socket_or_random_number() =>
        Findings.None(AboveTheSeam.SelectMany(file => Find(World, file)));

    [Fact]
    public void Only_the_defaults_of_the_options_name_the_driver() => Assert.Equal(
        ["RaftClientOptions.cs", "TcpTransportOptions.cs"],
        AboveTheSeam.Where(file => Find(new(@"\bSocketNetwork\b"), file).Any()).Select(file => file.Path.Split('/')[^1]).Order());

    [Theory]
    [InlineData("var now = Environment.TickCount64;", true)]
    [InlineData("await reply.ConfigureAwait(false);", true)]
    [InlineData("Observable.Timer(pause)", true)]
    [InlineData("Observable.Timer(pause, loop)", false)]
    [InlineData("IEventLoop loop;    // not a Thread", false)]
    public void Violations_are_found(string line, bool isViolation) => Assert.Equal(isViolation, Find(World, new("F.cs", line)).Any());

    private static IEnumerable<string> Find(Regex pattern, SourceFile file) =>
        from line in file.Lines
        from Match found in pattern.Matches(line.Line.Split("//")[0])
        select $"{line.Where} uses {found.Value}";
}
