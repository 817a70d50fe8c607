using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

public sealed class SampleProcessTests
{
    [Fact]
    public async Task Timeout_for_a_missing_line_shows_the_output_of_the_process()
    {
        // Task.Run removes the synchronization context of the test, because fixtures do not have one either.
        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => Task.Run(async () =>
        {
            using var program = SampleProcess.Start("--help");
            await program.WaitForLine("^ready$");
        }));

        Assert.Contains("Exit codes:", timeout.Message, StringComparison.Ordinal);
    }
}
