using System.IO;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Runs a continuous backup from the node of this host. No problem of the backup stops the host.</summary>
internal sealed class ContinuousBackupService(
    string directory, TimeSpan retention, RaftHost host, RaftOperations operations, ILoggerFactory loggers) : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly ILogger logger = loggers.CreateExceptionSafeLogger(LogMessages.HostingCategory);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await FollowAsync(stoppingToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // A host that is disposed without a stop would log this as a failure.
        }
    }

    private async Task FollowAsync(CancellationToken stoppingToken)
    {
        await host.WaitForStartAsync(stoppingToken).ConfigureAwait(false);
        if (host.Running?.Resources.Storage is not FileStorage)
        {
            logger.BackupProgressed(directory, "It does not run, because the node has no DataDirectory");
            return;
        }

        var messages = new BackupMessages(
            Inform: text => logger.BackupProgressed(directory, text), Warn: text => logger.BackupDisturbed(directory, text));
        var backup = new ContinuousBackup(directory, [operations.BackupSource], retention, messages, host.Time);
        string? reported = null;
        while (true)
        {
            try
            {
                await backup.RunAsync(stoppingToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is StorageUnusableException or IOException or UnauthorizedAccessException)
            {
                // If the nodes share a directory, another one takes over when this lock is free.
                if (failure.Message != reported) messages.Warn($"It waits: {failure.Message}");
                reported = failure.Message;
            }

            await Task.Delay(RetryDelay, host.Time, stoppingToken).ConfigureAwait(false);
        }
    }
}
