using System.Linq;
using System.Reactive.Linq;

namespace RxRaft.Verification.Application;

/// <summary>Loads that all voters share: a slow timer, and a shortage. No other leader would do better, and no lease must end.</summary>
internal static class SharedLoad
{
    public const string SlowTimer = "slow timer", FullStates = "all states full";
    public const string LeaderStays = "a slow timer moves no leadership";

    private const long StateLimit = 1 << 20;

    /// <summary>A fault may cause an election this long after its end, as when leader work has ignored its cancellation.</summary>
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(15);

    /// <summary>The command of one reminder takes seconds, each time that a node applies it.</summary>
    public static void AddSlowTimer(Shop shop) => shop.Add(new Fault(SlowTimer, incident => SlowDownTimer(shop, incident)) { Weight = 4 });

    /// <summary>The nodes measure a state above their limit, one after another.</summary>
    public static void AddFullStates(Shop shop) => shop.Add(new Fault(FullStates, FillStates) { Alarms = [AlarmKind.StateFull] });

    public static bool Includes(Fault fault) => fault == Faults.AllDisksLow || fault.Name is SlowTimer or FullStates;

    private static void SlowDownTimer(Shop shop, Incident incident)
    {
        var cost = TimeSpan.FromSeconds(incident.Random.NextBetween(2.5, 6));
        byte[]? slow = null;
        (incident.Detail, incident.Aftermath) = (RunTrace.Format(cost), cost);
        incident.Cluster.SlowDownTimers(GetCost);
        incident.OnEnd(() => incident.Cluster.SlowDownTimers(getCost: null));

        var elections = incident.Cluster.Events.OfType<SimulationEvent.Stepped>()
            .Where(step => step is { Transition.State.Role: Role.Leader, StateBefore.Role: not Role.Leader })
            .Subscribe(step => shop.Swarm.Assert(LeaderStays, HasOtherCause(), $"{step.Node} takes over"));
        incident.OnEnd(elections.Dispose);

        bool HasOtherCause() => shop.Swarm.Incidents.Any(other =>
            other != incident && other.Fault != Faults.TargetedAtRaft && other.OverAt > shop.Swarm.Now - ElectionTime);

        TimeSpan GetCost(ReadOnlyMemory<byte> command)
        {
            if (slow is null && command.Span.IndexOf("remind"u8) >= 0) slow = command.ToArray();
            return command.Span.SequenceEqual(slow) ? cost : TimeSpan.Zero;
        }
    }

    private static void FillStates(Incident incident)
    {
        MachineFaults.AffectInTurn(incident, Fill, repair: node => Measure(node, bytes: 0));

        static void Fill(SwarmProcess node)
        {
            if (!node.Has(AlarmKind.StateFull) && !node.IsPaused) Measure(node, StateLimit);
        }

        static void Measure(SwarmProcess node, long bytes) =>
            node.RunningNode?.Runtime.Report(
                new Input.StateSizesChanged(new(Seq1(new StateMachineSize(StateMachineLevel.Main, bytes)), StateLimit)));
    }
}
