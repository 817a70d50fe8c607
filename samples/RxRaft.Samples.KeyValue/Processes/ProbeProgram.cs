using System.Collections.Generic;
using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>Checks whether a node answers, and prints its state.</summary>
internal static class ProbeProgram
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static int Run(ProbeOptions options, TextWriter output, TextWriter errors)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            var info = Task.Run(() => RespProbe.GetInfoAsync(options.EndPoint, options.Password, timeout.Token))
                .GetAwaiter().GetResult();
            var state = $"{info["raft_role"]} in T{info["raft_term"]}, leader {info["raft_leader"]}{FormatHealth(info)}";
            if (options.RequiresReadiness && !IsReady(info)) return Fail(errors, options, state);

            output.WriteLine(state);
            return 0;
        }
        catch (IOException failure)
        {
            return Fail(errors, options, StartupFailure.ToSingleLine(failure.Message));
        }
        catch (KeyNotFoundException)
        {
            return Fail(errors, options, "not a node of this store: its reply to INFO has no Raft fields");
        }
        catch (OperationCanceledException)
        {
            return Fail(errors, options, $"no answer within {Timeout.TotalSeconds} s");
        }
    }

    private static bool IsReady(Dictionary<string, string> info) =>
        info["raft_leader"].Length > 0 && info["raft_health"] != "unhealthy";

    /// <returns>Empty for a healthy node.</returns>
    private static string FormatHealth(Dictionary<string, string> info) =>
        info["raft_health"] == "healthy" ? "" : $"; {info["raft_health"]}: {info["raft_health_reason"]}";

    private static int Fail(TextWriter errors, ProbeOptions options, string problem)
    {
        errors.WriteLine($"{Address.Format(options.EndPoint)}: {problem}");
        return 1;
    }
}
