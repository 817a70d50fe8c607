using System.Linq;

namespace RxRaft.Tool;

/// <summary>The commands for a running cluster work at every member.</summary>
public sealed class RunningClusterTests : IAsyncLifetime
{
    private readonly Replicas replicas = new();

    public Task InitializeAsync() => replicas.StartAll();

    public async Task DisposeAsync() => await replicas.DisposeAsync();

    [Fact]
    public async Task Status_at_a_follower_shows_the_lag_and_silence_of_a_dead_member()
    {
        var (asked, dead) = (replicas.Followers[0], replicas.Followers[1]);
        await replicas.Stop(dead);
        for (var i = 0; i < 5; i++) await replicas.SetFlag(asked, $"f{i}");

        await Replicas.WaitUntil(async () => (await replicas.RunAt(asked, "members", "--json")).ReadJson<RaftMemberStatus[]>()
            .All(member => member.Id == dead
                ? member is { Node: null, Lag: >= 5, LastContactSeconds: > 0.3 }
                : member is { Node: { LogBytes: > 0, DiskLatencySeconds: > 0, AppliedIndex: > 5 }, Lag: 0, LastContactSeconds: < 0.3 }));

        var run = await replicas.RunAt(asked, "status");
        Assert.Equal(ExitCode.Degraded, run.Code);
        Assert.Matches($"S{dead} +{replicas.GetRaftAddress(dead)} +unreachable", run.Output);
    }

    [Fact]
    public async Task Follower_passes_a_transfer_to_the_leader()
    {
        var (asked, target) = (replicas.Followers[0], replicas.Followers[1]);

        (await replicas.RunAt(asked, "transfer", $"S{target}")).Succeeds();
        Assert.Equal(target, replicas.Leader);

        await replicas.SetFlag(target, "a");
        (await replicas.RunAt(asked, "transfer")).Succeeds();
        Assert.NotEqual(target, replicas.Leader);
    }
}
