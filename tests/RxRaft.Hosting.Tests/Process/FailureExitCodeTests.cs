using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

[Collection(WholeProcessCollection.Name)]
public sealed class FailureExitCodeTests : IDisposable
{
    public FailureExitCodeTests() => Environment.ExitCode = 0;

    public void Dispose() => Environment.ExitCode = 0;

    [Theory]
    [InlineData("exception", 1)]
    [InlineData("lost lock", 1)]
    [InlineData("shutdown", 0)]
    public async Task Exit_code_says_whether_a_failed_service_has_stopped_the_host(string cause, int exitCode)
    {
        var work = new TaskCompletionSource();
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddHostedService(_ => new Service(work.Task)).AddRaftClient(options =>
        {
            options.Cluster = "shop";
            options.Addresses.Add("localhost:1");
        });
        using var host = builder.Build();
        await host.StartAsync();
        var shutdown = host.WaitForShutdownAsync();

        if (cause == "exception") work.SetException(new RaftRequestException(RequestFailure.Unknown, "timed out"));
        else if (cause == "lost lock") work.SetCanceled(new CancellationToken(canceled: true));
        else host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        var failure = await Record.ExceptionAsync(() => shutdown).AsTask().WaitAsync(MaxWait);

        // The host also throws the exception of the service.
        Assert.Equal(exitCode == 1, failure is not null);
        Assert.Equal(exitCode, Environment.ExitCode);
    }

    private sealed class Service(Task work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work.WaitAsync(stoppingToken);
    }
}
