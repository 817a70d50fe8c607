using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

/// <summary>Sets the exit code when the host stops, if an exception has ended a <see cref="BackgroundService"/>.</summary>
/// <remarks>
/// .NET 10 exits with 0 then, and a supervisor that restarts only after failures leaves the process down. Any exception counts, because
/// some failures of RxRaft have exception types of .NET: those of a lock, or of options with an invalid setting.
/// </remarks>
internal sealed class FailureExitCode(IServiceProvider services, IProcessEnvironment process) : IHostedService
{
    private BackgroundService[] watched = [];

    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<IProcessEnvironment, SystemProcess>();
        services.AddHostedService<FailureExitCode>();
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        watched = [.. services.GetServices<IHostedService>().OfType<BackgroundService>()];

        // A cancellation is a failure only before the shutdown. The token of a lost lock can cause one.
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
        stopping.Register(() =>
        {
            if (watched.Any(service => IsCancelledByOtherToken(service.ExecuteTask, stopping))) process.SetFailureExitCode();
        });
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        if (watched.Any(service => service.ExecuteTask is { IsFaulted: true })) process.SetFailureExitCode();
        return Task.CompletedTask;
    }

    private static bool IsCancelledByOtherToken(Task? work, CancellationToken token) =>
        work is { IsCanceled: true } && new TaskCanceledException(work).CancellationToken != token;
}
