using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Three hosts with a <see cref="FloorServer"/> each. The first one always leads.</summary>
internal sealed class FloorDeployment : Deployment
{
    private readonly ConcurrentQueue<TaskCompletionSource> unanswered = new();
    private LineConnection? leader;

    public override Task WriteAsync(Put put)
    {
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        unanswered.Enqueue(answer);
        leader!.Write([.. JsonSerializer.SerializeToUtf8Bytes(put), LineConnection.End]);
        return answer.Task;
    }

    protected override ProcessStartInfo DescribeServer(int id, string dataDirectory) => DescribeHost([
        "floor", $"--Id={id}", $"--Listen={GetAddress(id)}", $"--Data={dataDirectory}", $"--Tls={Certificates.Folder}",
        .. Ids.Where(peer => id == 1 && peer != 1).Select(peer => $"--Followers:{peer}={GetAddress(peer)}")]);

    protected override async Task ConnectAsync()
    {
        leader = await LineConnection.ConnectAsync(GetAddress(1), Certificates.CreateClientOptions(Certificates.Client));
        LineConnection.RepeatUntilClosed(() =>
        {
            for (var count = leader.ReadLines().Length; count > 0 && unanswered.TryDequeue(out var answer); count--) answer.SetResult();
        });
    }
}
