using System.Collections.Generic;
using System.Linq;
using System.Net.Http;
using System.Text.RegularExpressions;
using System.Threading.Tasks;

namespace RxRaft.Verification.Workers;

/// <summary>Plays the supervisor and the operator of three replicas with singleton services that start once.</summary>
/// <param name="replicas">Four, because a rollout starts a new one before it stops an old one.</param>
/// <remarks>The limits come from guides/singleton-services.md, and all options of RxRaft have their defaults.</remarks>
internal sealed class SingletonsScenario(
    ServiceNode[] voters, ServiceNode[] replicas, Firewall firewall, RecordServer server, bool canRestart)
    : ServiceScenario([.. voters, .. replicas], maxWait: TimeSpan.FromMinutes(1))
{
    private const int ServiceCount = 6;

    /// <summary>Longer than a lease, so whatever would cost the lease has done so by then.</summary>
    private static readonly TimeSpan LongTime = TimeSpan.FromSeconds(12);

    /// <summary>On a busy machine, the commits, the stop of a host and the first run of the services add to the guide's times.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxFailoverTime = TimeSpan.FromSeconds(10.5) + Tolerance;

    private static readonly TimeSpan MaxHandoverTime = TimeSpan.FromSeconds(0.25) + Tolerance;

    /// <summary>The guide says "about 11 s".</summary>
    private static readonly TimeSpan MaxRecoveryTime = TimeSpan.FromSeconds(12);

    /// <summary>The replicas that have no reason to exit.</summary>
    private readonly List<ServiceNode> healthy = [];

    /// <summary>How many changes of the active process the steps so far explain.</summary>
    private int moves;

    private ActivePeriod Current => server.Record.Periods[^1];

    private ActivePeriod Previous => server.Record.Periods[^2];

    private ServiceNode Active => healthy.Single(replica => replica.ProcessId == Current.Process);

    /// <exception cref="DeployException">A step has failed.</exception>
    /// <remarks>
    /// A third death in a row delays a start until 20 s after the previous one. The order avoids that: the rollout resets the count, and
    /// the last victim has worked for long enough.
    /// </remarks>
    public async Task RunAsync()
    {
        await ScaleOutAsync();
        await DisturbAsync("Cut off the active replica", CutOffAsync);
        await DisturbAsync("Revoke the lease of the active replica", RevokeAsync);
        await RollOutBadReleaseAsync();
        await RollOutAsync();
        await DisturbAsync("Stop the active replica, and cut it off while it drains", CutOffDuringDrainAsync);
        await DisturbAsync("Starve the thread pool of the active replica, block its ProcessExit, and cut it off", ObstructAndCutOffAsync);
        await ChangeLeaderAsync();
        await KillVotersAsync();
        Console.WriteLine($"{moves} moves in {server.Now.TotalSeconds:0} s: no overlap, no late successor, no exit of a standby");
    }

    protected override void ThrowIfFailed()
    {
        if (server.Record.Violation.Case is string violation) throw new DeployException(violation);
        if (healthy.Find(replica => !replica.IsRunning) is { } ended)
            throw new DeployException($"{ended} has exited without a reason, with code {ended.ExitCode}");
        Require(server.Record.Periods.Count <= moves + 1, "The services have moved without a reason");
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition) throw new DeployException(problem);
    }

    private async Task ScaleOutAsync()
    {
        BeginStep("Start three voters and one replica");
        foreach (var voter in voters) StartVoter(voter);
        await FindLeaderAsync(voters);
        StartReplica(replicas[0]);
        await WaitForAllServicesAsync();

        BeginStep("Scale out to three replicas");
        StartReplica(replicas[1]);
        StartReplica(replicas[2]);
        await ExpectSteadyWorkAsync(LongTime);
    }

    private async Task DisturbAsync(string title, Func<ServiceNode, Task> inject)
    {
        BeginStep(title);
        var victim = AllowMove();
        await inject(victim);
        var since = server.Now;
        await RestartAfterExitAsync(victim);
        await ExpectSuccessorAsync(since, "the fault", MaxFailoverTime);
        firewall.Heal();
        await ExpectSteadyWorkAsync(WorkRecord.MaxSilence * 2);
    }

    private Task CutOffAsync(ServiceNode victim)
    {
        firewall.CutOff(victim);
        return Task.CompletedTask;
    }

    private async Task RevokeAsync(ServiceNode victim)
    {
        var body = $$"""{"stateMachine":"workers","lease":"{{await WaitForLeaseAsync(victim)}}"}""";
        var answer = await voters[0].SendAsync(HttpMethod.Put, "/raft/revocation", body, ServiceNode.Token);
        Require(answer.Status is 200 or 204, $"The revocation has failed: {answer}");
    }

    private async Task CutOffDuringDrainAsync(ServiceNode victim)
    {
        victim.BeginShutdown();
        await WaitAsync(TimeSpan.FromSeconds(0.5));
        firewall.CutOff(victim);
    }

    private async Task ObstructAndCutOffAsync(ServiceNode victim)
    {
        _ = victim.SendAsync("/obstruct", body: "");
        await WaitUntilAsync("the services on the thread pool stand still", () => server.Now - Current.EarliestEnd > WorkRecord.MaxSilence);
        firewall.CutOff(victim);
    }

    private async Task RollOutBadReleaseAsync()
    {
        BeginStep("Roll out a release in which a constructor throws");
        var added = replicas.Except(healthy).Single();
        RunReplica(added, "Password=wrong");
        await WaitUntilAsync($"{added} exits", async () =>
        {
            Require(await added.SendAsync("/ready") is not (200, _), $"{added} is ready, so the rollout would replace the good replicas");
            return !added.IsRunning;
        });
        Require(added.ExitCode != 0, $"{added} has exited with code 0");
        await ExpectLogAsync("The password is wrong", added);
        await ExpectSteadyWorkAsync(WorkRecord.MaxSilence * 2);
    }

    private async Task RollOutAsync()
    {
        BeginStep($"Roll out a good release. An active replica drains for {LongTime.TotalSeconds} s");
        foreach (var old in healthy.ToList())
        {
            StartReplica(replicas.Except(healthy).Single());
            await ExpectSteadyWorkAsync(TimeSpan.Zero);
            var (since, isActive) = (server.Now, old == Active);
            healthy.Remove(old);
            if (isActive) moves++;
            await StopAsync(old);
            if (!isActive) continue;

            await WaitForAllServicesAsync();
            Require(Previous.EarliestEnd - since > LongTime - WorkRecord.MaxSilence, $"A service of {old} has ended before the drain");
            await ExpectSuccessorAsync(Previous.EarliestEnd, "the drain", MaxHandoverTime);
        }

        await ExpectSteadyWorkAsync(WorkRecord.MaxSilence * 2);
    }

    private async Task ChangeLeaderAsync()
    {
        var leader = await FindLeaderAsync(voters);
        BeginStep($"Kill the leader {leader}");
        leader.Kill();
        var next = await FindLeaderAsync(voters.Except([leader]));
        StartVoter(leader);
        await ExpectSteadyWorkAsync(LongTime);
        PrintEvidence("record", $"{next} leads, and {Active} has worked on");
    }

    private async Task KillVotersAsync()
    {
        BeginStep("Kill all voters");
        var victim = AllowMove();
        foreach (var voter in voters) voter.Kill();
        await RestartAfterExitAsync(victim);
        await WaitForAnswerAsync(victim, "/live", 200, "");
        await WaitAsync(LongTime);
        Require(server.Record.Periods.Count == moves, "A replica has become active without the voters");

        BeginStep("Start the voters again");
        foreach (var voter in voters) StartVoter(voter);
        await FindLeaderAsync(voters);
        await ExpectSuccessorAsync(server.Now, "the election", MaxRecoveryTime);
        await ExpectSteadyWorkAsync(LongTime);
    }

    /// <returns>The active replica, which may now exit once.</returns>
    private ServiceNode AllowMove()
    {
        var active = Active;
        healthy.Remove(active);
        moves++;
        return active;
    }

    private async Task RestartAfterExitAsync(ServiceNode victim)
    {
        var since = server.Now;
        await WaitUntilAsync($"{victim} exits", () => !victim.IsRunning);
        var errors = string.Join('\n', victim.Errors);
        var outcome = $"exit code {victim.ExitCode} after {(server.Now - since).TotalSeconds:0.0} s, standard error: {errors}";
        Require(victim.ExitCode == 1 && Regex.IsMatch(errors, "^This process exits, .*: it has lost its lease.*$"), outcome);
        PrintEvidence($"{victim}", outcome);
        StartReplica(victim);
    }

    private async Task ExpectSuccessorAsync(TimeSpan since, string cause, TimeSpan limit)
    {
        await WaitForAllServicesAsync();
        var delay = Current.LatestStart - since;
        var outcome = $"{Active} runs all services {delay.TotalSeconds:0.00} s after {cause}";
        Require(delay <= limit, $"Gap: {outcome}, but the limit is {limit.TotalSeconds} s");
        PrintEvidence("record", $"{outcome}; nothing ran for {(Current.Start - Previous.End).TotalSeconds:0.00} s");
    }

    /// <summary>Waits until all replicas are ready and have joined, and then watches them.</summary>
    private async Task ExpectSteadyWorkAsync(TimeSpan duration)
    {
        await WaitUntilHealthyAsync(healthy);
        foreach (var replica in healthy) await WaitForLeaseAsync(replica);
        await WaitAsync(duration);
        ThrowIfFailed();
        foreach (var (service, writes) in Current.Services)
            Require(server.Now - writes.Last <= WorkRecord.MaxSilence, $"Gap: {service} no longer works in {Active}");
    }

    /// <returns>The id of the lease, as an operator finds it: in a row with the id of the process.</returns>
    private async Task<string> WaitForLeaseAsync(ServiceNode replica)
    {
        var row = Match.Empty;
        await WaitUntilAsync($"{replica} has joined", async () =>
        {
            var tables = await voters[0].SendAsync(HttpMethod.Get, "/raft/tables", token: ServiceNode.Token);
            row = Regex.Match(tables.Text, $$"""/{{replica.ProcessId}}"[^\]]*"([0-9a-f-]{36}/\d+)""");
            return row.Success;
        });
        return row.Groups[1].Value;
    }

    private Task WaitForAllServicesAsync() => WaitUntilAsync(
        "a new process runs all services", () => server.Record.Periods.Count > moves && Current.Services.Count == ServiceCount);

    private Task WaitAsync(TimeSpan duration)
    {
        var end = server.Now + duration;
        return WaitUntilAsync($"{duration} has passed", () => server.Now >= end);
    }

    private void StartReplica(ServiceNode replica)
    {
        RunReplica(replica);
        healthy.Add(replica);
    }

    private void RunReplica(ServiceNode replica, params string[] settings) => replica.Run(
    [
        "Version=singletons", "Raft:Cluster=singletons", $"Record={server.Address}", $"DrainTime={LongTime}", "shutdownTimeoutSeconds=30",
        $"OnLeaseLost={(canRestart ? "Restart" : "Exit")}", .. settings,
        .. voters.Select((voter, index) => $"Raft:Addresses:{index}={firewall.GetAddress(voter)}"),
    ]);

    private void StartVoter(ServiceNode voter) => voter.Run(
    [
        "Version=singletons", "Raft:Cluster=singletons", $"Raft:Id={voter.Id}", $"Raft:Listen={voter.RaftEndPoint}",
        $"Raft:DataDirectory={voter.DataDirectory}", .. voters.Select(peer => $"Raft:Peers:{peer.Id}={firewall.GetAddress(peer)}"),
    ]);
}
