using System.IO;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Samples.KeyValue;

/// <summary>Runs one node until it is stopped or halts.</summary>
internal static class NodeProgram
{
    public static int Run(StoreOptions options, TextWriter output, TextWriter errors)
    {
        using var shutdown = new ShutdownSignal(options.StopsWithParent);
        using var host     = NodeHost.Build(options, shutdown.Requested);
        return Task.Run(() => RunAsync(host, options, shutdown, output, errors)).GetAwaiter().GetResult();
    }

    private static async Task<int> RunAsync(
        IHost host, StoreOptions options, ShutdownSignal shutdown, TextWriter output, TextWriter errors)
    {
        try
        {
            await host.StartAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (shutdown.Requested.IsCompleted)
        {
            return 0;                                       // stopped during the start
        }
        catch (Exception exception) when (StartupFailure.FromException(options, exception).Case is StartupFailure failure)
        {
            return Fail(errors, failure.Text, failure.ExitCode);
        }

        await output.WriteLineAsync(
            $"{options.NodeId}: process {Environment.ProcessId}, clients {options.ClientEndPoint}, data {options.DataDirectory}")
            .ConfigureAwait(false);
        await host.WaitForShutdownAsync().ConfigureAwait(false);
        return host.Services.GetRequiredService<IRaftNode>().Completion.Exception is { } failures
            ? Fail(errors, $"{options.NodeId} has halted: {StartupFailure.ToSingleLine(failures.GetBaseException().Message)}", 1)
            : 0;
    }

    private static int Fail(TextWriter errors, string problem, int exitCode)
    {
        errors.WriteLine(RaftCommands.AddAdvice(problem));
        return exitCode;
    }
}
