using System.Collections.Generic;
using System.IO;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.DistributedLock;
using RxRaft.Hosting;

namespace RxRaft.Verification.Workers;

/// <summary>One seed: real hosts in virtual time suffer random faults, recover, and then get one change whose effect is known.</summary>
internal sealed class WorkerRun : IDisposable
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    /// <summary>What the documentation allows for work that has lost its lease.</summary>
    public static readonly TimeSpan MaxStopTime = Lifetime * 0.05;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(20);

    private readonly SimulatedCluster cluster;
    private readonly List<Machine> machines = [];
    private readonly SortedDictionary<string, Incarnation> workers = new(StringComparer.Ordinal);
    private readonly List<(Machine Machine, Func<bool> IsDue, Action Repair)> faults = [];

    public WorkerRun(ulong seed, TextWriter trace)
    {
        Random = new SeededRandom(seed).Fork();
        Partitions = 1 + Random.NextInt(9);
        UsesLocks = Random.NextBool(0.3);
        var options = SimulatedClusterOptions.Create(nodes: Random.NextBool(0.25) ? 1 : 3, seed) with
        {
            Settings = ProtocolSettings.Default with
            {
                MinElectionTimeout = Lifetime / 5,
                MaxElectionTimeout = Lifetime / 3,
                HeartbeatInterval = Lifetime / 12,
            },
            MaxClockDrift = ProtocolSettings.Default.ClockDriftBound,
            ChecksDeterminism = Random.NextBool(0.05),
        };
        var nodesWithWork = (ulong)Random.NextInt(3);
        cluster = new(
            options.WithServices((node, services) => Register($"{node}", services.AddRaft(_ => { }), node.Value <= nodesWithWork)),
            new TestScheduler());
        Judge = new(() => cluster.Now, trace);
        if (trace != TextWriter.Null) Transcript.Describe(cluster).Subscribe(trace.WriteLine);
    }

    public SeededRandom Random { get; }

    public Judge Judge { get; }

    public int Partitions { get; }

    public bool UsesLocks { get; }

    public bool HasFaults { get; private set; } = true;

    public void Play()
    {
        try
        {
            cluster.Start();
            machines.AddRange(cluster.Nodes.Select(node => Machine.Of(cluster, node)));
            AddWorker();
            AddWorker();
            Advance(Lifetime * Random.NextBetween(0.2, 0.9));
            for (var remaining = 2 + Random.NextInt(4); remaining > 0; remaining--) InjectFault();
            Recover();
            if (Judge.Failure is null) Pick(CheckJoin, CheckStop, CheckCrash, CheckLeaderChange)();
        }
        catch (PropertyViolationException violation)
        {
            Judge.Check(false, violation.Property, violation.Message);
        }
    }

    public void Dispose() => cluster.Dispose();

    private T Pick<T>(params IReadOnlyList<T> choices) => choices[Random.NextInt(choices.Count)];

    private void Register(string name, RaftClusterBuilder builder, bool hasWork)
    {
        var leases = new LeaseOptions { Lifetime = Lifetime };
        var services = builder.AddWorkers(leases).AddLocks(leases).AddSettings().Services;
        if (!hasWork) return;

        workers[name] = new(name, Judge.LatestSetting);
        services.AddSingleton(this).AddSingleton(workers[name]).AddHostedService<SimulatedWorker>();
        services.AddOptions<SimulatedWorker.Counter>().BindConfiguration("Counter");
    }

    private void AddWorker()
    {
        var name = $"w{machines.Count}";
        machines.Add(Machine.Of(cluster, cluster.AddClient(name, services => Register(name, services.AddRaftClient(_ => { }), true))));
    }

    private void InjectFault()
    {
        var healthy = machines.Except(faults.Select(fault => fault.Machine)).ToList();
        var leader = healthy.Find(machine => machine.Name == $"{cluster.Leader.Case}");
        if (healthy is not []) Break(leader is not null && Random.NextBool(0.3) ? leader : Pick<Machine>(healthy));
        Advance(Lifetime * Random.NextBetween(0, Pick(0.1, 0.8)));
    }

    private void Break(Machine machine)
    {
        var duration = Lifetime * Random.NextBetween(0, 1.5);
        var end = cluster.Now + duration;
        Pick(Isolate, Isolate, Pause, End, Stop)();

        void Isolate()
        {
            machine.Isolate();
            faults.Add((machine, () => cluster.Now >= end, machine.Reconnect));
        }

        void Pause()
        {
            machine.Pause(duration);
            Excuse(machine, end + MaxStopTime + Moment);
            faults.Add((machine, () => cluster.Now >= end, () => { }));
        }

        void End()
        {
            Pick(machine.Crash, machine.Kill)();
            Excuse(machine, TimeSpan.MaxValue);
            faults.Add((machine, () => cluster.Now >= end, machine.Restart));
        }

        void Stop()
        {
            machine.Stop();
            faults.Add((machine, () => !machine.IsRunning(), machine.Restart));
        }
    }

    private void Excuse(Machine machine, TimeSpan until) => workers.GetValueOrDefault(machine.Name)?.ExcusedUntil = until;

    private void Recover()
    {
        HasFaults = false;
        Await(() => faults is [], 10 * Lifetime, "A graceful stop ends");
        var locksTaken = workers.Values.ToDictionary(worker => worker, worker => worker.LocksTaken);
        Await(IsSettled, 5 * Lifetime, "Live members get equal shares");

        // A lease whose renewals were lost may still end now.
        for (var moves = -1; Judge.Failure is null && (moves != Judge.Moves || !IsSettled());)
        {
            moves = Judge.Moves;
            Advance(Lifetime);
            Judge.Check(cluster.Now < 25 * Lifetime, "Without faults, nothing moves");
        }

        Await(() => workers.Values.All(worker => worker.Setting >= Judge.LatestSetting), Lifetime, Judge.CurrentSettings);
        if (UsesLocks) Await(() => locksTaken.All(before => before.Key.LocksTaken > before.Value), 4 * Lifetime, "All get the lock again");
    }

    private bool IsSettled()
    {
        var shares = workers.Values.Select(Judge.CountPartitions).ToList();
        return shares.Sum() == Partitions && shares.Max() - shares.Min() <= 1
            && workers.Values.All(worker => worker.Members.Order(StringComparer.Ordinal).SequenceEqual(workers.Keys));
    }

    private void CheckJoin() => CheckMoves(AddWorker, Partitions / (workers.Count + 1), Lifetime / 2, "A join");

    private void CheckStop() => CheckLeave(machines[^1].Stop, MaxStopTime + Lifetime / 10, "A graceful stop");

    private void CheckCrash()
    {
        Excuse(machines[^1], TimeSpan.MaxValue);
        CheckLeave(machines[^1].Crash, Lifetime * 1.2, "A crash");
    }

    private void CheckLeave(Action leave, TimeSpan limit, string subject)
    {
        workers.Remove(machines[^1].Name, out var leaving);
        CheckMoves(leave, Judge.CountPartitions(leaving!), limit, subject);
    }

    private void CheckMoves(Action change, int expected, TimeSpan limit, string subject)
    {
        var before = Judge.Moves;
        change();
        Await(IsSettled, limit, $"{subject} is balanced in time");
        Judge.Check(Judge.Moves - before == expected, $"{subject} moves only what it must", $"{Judge.Moves - before}, not {expected}");
    }

    private void CheckLeaderChange()
    {
        var (before, leader) = (Judge.Moves, (NodeId)cluster.Leader);
        if (cluster.Nodes.Count == 1) return;

        var next = cluster.Nodes.First(node => node != leader);
        if (workers.ContainsKey($"{leader}")) cluster.Invoke(leader, _ => cluster[leader].TransferLeadershipAsync(next));
        else cluster.Kill(leader);
        Advance(Lifetime * 1.3);
        Judge.Check(Judge.Moves == before && IsSettled(), "A change of the leader moves nothing");
    }

    private void Await(Func<bool> condition, TimeSpan limit, string rule) => Judge.Check(AdvanceUntil(condition, limit), rule);

    private void Advance(TimeSpan duration) => AdvanceUntil(() => false, duration);

    private bool AdvanceUntil(Func<bool> condition, TimeSpan limit)
    {
        for (var end = cluster.Now + limit; !condition();)
        {
            if (cluster.Now >= end || Judge.Failure is not null) return false;

            cluster.RunFor(Moment);
            foreach (var fault in faults.FindAll(fault => fault.IsDue()))
            {
                faults.Remove(fault);
                fault.Repair();
            }
        }

        return true;
    }
}
