using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting.Releases;
using RxRaft.Testing;
using static RxRaft.Hosting.Releases.Reservations;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

/// <summary>A swarm finds a release whose requests are rejected until its level is active.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class RejectedReleaseTests
{
    private const string Rule = "requests use only what the active feature level has";

    [Fact]
    public void Request_that_fills_a_new_member_too_early_fails_the_swarm()
    {
        var failure = AssertBreaks(RuleKind.Liveness, Rule, swarm => Upgrade(swarm, client => client.ProposeAsync(new Reserve("web"))));

        Assert.Contains("Reserve.Channel needs feature level 2: set it only if", failure.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Rejection_within_another_exception_fails_the_swarm() => AssertBreaks(RuleKind.Liveness, Rule, swarm =>
        Upgrade(swarm, client => client.ProposeInOrder<string>(new[] { new Cancel() }.ToAsyncEnumerable()).ToListAsync().AsTask()));

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Request_that_checks_the_level_passes(int clientCount) => Swarm.Run([1, 2, 3], swarm =>
    {
        var stored = "";
        Upgrade(swarm, async client => stored = await ReserveAsync(client, "web"), clientCount);
        swarm.With(Faults.Rollback).Sometimes("the member is stored", () => stored == "web");
    });

    [Fact]
    public void Rejection_after_a_restore_is_excused_because_the_level_may_have_fallen() => Swarm.Run(seed: 1, swarm =>
    {
        var isRestored = false;
        swarm.DataLosses.Subscribe(_ => isRestored = true);
        swarm.WithCounter().With(Faults.Restore).WithRequests(async services =>
        {
            await IncrementAsync(services);
            if (!isRestored) return;

            isRestored = false;
            throw new RaftRequestException(RejectionCause.UnsupportedFeatureLevel, "level 2 is not active");
        });
    });

    private static void Upgrade(Swarm swarm, Func<IRaftClient<Bookings>, Task> nextRequest, int clientCount = 0)
    {
        swarm.Without(Faults.Default).With(Faults.Upgrade)
            .WithNodes(3, (process, services) => Register(process, services, services.AddRaft(_ => { })).ServeClients())
            .WithRequests(services => services.GetRequiredService<Endpoint>()(services.GetBookings()));
        if (clientCount > 0)
            swarm.WithClients(clientCount, (process, services) => Register(process, services, services.AddRaftClient(_ => { })));

        RaftBuilder Register(SwarmProcess process, IServiceCollection services, RaftBuilder raft)
        {
            services.AddSingleton(new Endpoint(process.HasNextRelease ? nextRequest : client => client.ProposeAsync(new OldReserve())));
            return raft.AddReservations(process.HasNextRelease);
        }
    }

    private delegate Task Endpoint(IRaftClient<Bookings> client);
}
