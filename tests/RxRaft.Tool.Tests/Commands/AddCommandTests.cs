using System.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace RxRaft.Tool;

/// <summary>When <c>rxraft add</c> and <c>replace</c> repeat a request. The first attempt fails, and the second succeeds.</summary>
public sealed class AddCommandTests(SingleReplica fixture) : IClassFixture<SingleReplica>
{
    private const RejectionCause TooSlow = RejectionCause.NotCaughtUp;

    [Theory]
    [InlineData(TooSlow, 0.1, 500, true, "S4 is a voter")]
    [InlineData(TooSlow, 0.1, 500, false, "S4 is a voter")]         // the request for its report waits behind a snapshot
    [InlineData(TooSlow, 0.1, 0, true, "S4 is a voter")]            // it has caught up since
    [InlineData(TooSlow, 60.0, 500, false, "S4 does not answer at db-4:7000")]
    [InlineData(RejectionCause.InvalidRequest, 0.1, 500, true, "the text of the refusal")]
    public async Task Request_is_repeated_only_while_the_node_catches_up(
        RejectionCause cause, double silence, ulong lag, bool hasReport, string expected)
    {
        var status = (await fixture.Replicas.RunAt(S1, "status", "--json")).ReadJson<ClusterStatus>();
        var refusal = Results.Problem("the text of the refusal", statusCode: 409, extensions: [new("cause", $"{cause}")]);
        var attempts = 0;
        await using var app = WebApplication.Create(
            ["Urls=http://127.0.0.1:0", "hostBuilder:reloadConfigOnChange=false", "Logging:Console:LogLevel:Default=None"]);
        app.MapGet("/raft", () => status with
        {
            Members = [new()
        {
            Id = 4, Address = "db-4:7000", IsVoter = false, Lag = lag, LastContactSeconds = silence, Node = hasReport ? status.Node : null,
        }]
        });
        app.MapPut("/raft/members/4", () => attempts++ == 0 ? refusal : Results.Json(status));
        await app.StartAsync();

        Assert.Contains(expected, $"{await ToolRun.Run("add", "4", "--url", app.Urls.Single())}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.1, "nothing was done")]
    [InlineData(60.0, "S4 does not answer at db-4:7000")]
    public async Task Replacement_asks_again_only_if_the_leader_hears_from_the_node(double silence, string expected)
    {
        var status = (await fixture.Replicas.RunAt(S1, "status", "--json")).ReadJson<ClusterStatus>();
        var attempts = 0;
        await using var app = WebApplication.Create(
            ["Urls=http://127.0.0.1:0", "hostBuilder:reloadConfigOnChange=false", "Logging:Console:LogLevel:Default=None"]);
        app.MapGet("/raft", () => status with
        {
            Members = [new()
        {
            Id = 4, Address = "db-4:7000", IsVoter = true, Lag = 0, LastContactSeconds = silence,
            Node = attempts++ == 0 ? null : status.Node,
        }]
        });
        await app.StartAsync();

        Assert.Contains(expected, $"{await ToolRun.Run("replace", "4", "--url", app.Urls.Single())}", StringComparison.Ordinal);
    }
}
