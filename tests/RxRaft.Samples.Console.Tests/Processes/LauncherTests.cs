using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Tasks;
using RxRaft.Samples.Launcher;

namespace RxRaft.Samples;

[Trait(Category.Name, Category.Slow)]
public sealed class LauncherTests
{
    private readonly ConcurrentQueue<ProcessOutputLine> lines = new();

    [Fact]
    public async Task Exit_code_follows_the_last_line()
    {
        Assert.Equal(2, await Start("--speed", "fast").Exit);

        var line = Assert.Single(lines);
        Assert.True(line.StandardError);
        Assert.Contains("--speed must be a number", line.Content, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Process_that_ignores_the_end_of_its_input_is_killed_after_the_timeout()
    {
        var child = Start("scenario", "--speed", "0.01");

        await child.StopAsync(TimeSpan.FromMilliseconds(100));

        Assert.False(child.IsRunning);
        Assert.Equal(Programs.KilledExitCode, await child.Exit);
    }

    [Fact]
    public async Task Ended_process_ignores_all_requests()
    {
        var child = Start("--help");
        await child.Exit;

        child.SendLine("count");
        child.Kill();
        await child.StopAsync(TimeSpan.Zero);

        Assert.Equal(0, await child.Exit);
    }

    private ChildProcess Start(params string[] arguments) =>
        new ChildProgram(typeof(NodeOptions).Assembly, arguments) { OnLine = lines.Enqueue }.Start();
}
