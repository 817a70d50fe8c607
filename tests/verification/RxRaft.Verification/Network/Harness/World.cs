using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Concurrency;
using System.Runtime.CompilerServices;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>The time, the hosts and the verdict of one seed. Times are milliseconds.</summary>
internal sealed class World
{
    public const string ClusterName = "swarm";

    /// <summary>In real time. A seed needs less than a second, unless one of its actions never returns.</summary>
    public static readonly TimeSpan HangTime = TimeSpan.FromMinutes(2);

    [ThreadStatic]
    private static World? current;

    private readonly SeededRandom random;
    private readonly TextWriter? trace;
    private readonly ulong scenarioHash, seed;
    private ulong picks;
    private long lastNumber;

    // A connection catches every exception, and the reconnection would hide it.
    static World() => AppDomain.CurrentDomain.FirstChanceException += (_, thrown) => current?.CheckException(thrown.Exception);

    /// <remarks>The name of the scenario is mixed into the seed, so that scenarios with the same seeds get different plans.</remarks>
    public World(string scenario, ulong seed, TextWriter? trace)
    {
        (scenarioHash, this.seed) = (StableHash.Compute(scenario), seed);
        (random, this.trace, Scheduler, Tap) = (new(StableHash.Add(scenarioHash, seed)), trace, new(this), new(this));
        Plan = Plan.Draw(this);
        Options = Plan.ToOptions();
        Sockets = new(Scheduler, random.NextUInt64())
        {
            BufferBytes = Plan.BufferBytes,
            PartialProbability = Plan.PartialProbability,
            OnWritten = Tap.OnWritten,
        };
    }

    /// <summary>The seed that runs on this thread.</summary>
    public static World? Current => current;

    public Plan Plan { get; }

    public SeedScheduler Scheduler { get; }

    public SimulatedSockets Sockets { get; }

    public WireTap Tap { get; }

    public List<Host> Hosts { get; } = [];

    /// <summary>By default the nodes take no time for their steps, so that a script can check that nothing waits.</summary>
    public BatchPlan BatchLimits { get; init; } = BatchPlan.Immediate;

    /// <summary>For the transports that start from now on.</summary>
    public TcpConnectionOptions Options { get; set; }

    /// <summary>For the hosts that start from now on. Scripted ones speak only plain text.</summary>
    public bool UsesTls { get; set; }

    /// <summary>Whether the scenario sends wrong input, which may cause any exception.</summary>
    public bool HasBadInput { get; set; }

    /// <summary>The first broken property, with its details.</summary>
    public string? Failure { get; private set; }

    public bool IsTraced => trace is not null;

    public double Now => (double)Scheduler.Clock / TimeSpan.TicksPerMillisecond;

    public static IPEndPoint GetAddress(int host) => new(new IPAddress([10, 0, 0, (byte)host]), 7000);

    /// <summary>Runs a scenario, and then stops all that it has started.</summary>
    public void Play(Action<World> scenario)
    {
        PoolWatch.Start();
        current = this;
        try
        {
            scenario(this);
            foreach (var host in Enumerable.Reverse(Hosts)) host.Stop();
        }
        catch (Exception failure)
        {
            Fail("No unexpected exception", $"{failure}");
        }

        current = null;
    }

    /// <summary>Successive seeds of a scenario take the choices in turns, from a random one on. So a few of them leave none out.</summary>
    public T Pick<T>(params T[] choices)
    {
        var round = unchecked(seed - 1);
        var count = (ulong)choices.Length;
        var first = Randomness.Combine(scenarioHash, ++picks, round / count) % count;
        return choices[(first + round) % count];
    }

    /// <summary>Both bounds are inclusive.</summary>
    public int Draw(int min, int max) => min + random.NextInt(max - min + 1);

    public long NextNumber() => ++lastNumber;

    public void Log(string line) => trace?.WriteLine(FormattableString.Invariant($"{Now,10:F3} {line}"));

    public void After(double delay, Action action) => Scheduler.Schedule(TimeSpan.FromMilliseconds(delay), action);

    public void Run(double duration) => RunUntil(() => false, duration);

    /// <summary>Runs for a time, and does something before each interval.</summary>
    public void Run(double duration, double interval, Action action)
    {
        for (var end = Now + duration; Now < end; Run(interval)) action();
    }

    /// <summary>Runs until a condition holds, which must happen within a time.</summary>
    public void Await(Func<bool> condition, double limit, string property, [CallerArgumentExpression(nameof(condition))] string code = "")
    {
        if (!RunUntil(condition, limit)) Fail(property, FormattableString.Invariant($"not within {limit:F1} ms: {code}"));
        ThrowIfFailed();
    }

    /// <summary>Runs until a condition holds, which must happen neither too early nor too late.</summary>
    public void Await(Func<bool> condition, double earliest, double limit, string property)
    {
        var start = Now;
        RunUntil(condition, 2 * limit);
        CheckRange(Now - start, earliest, limit, property, "the time");
        ThrowIfFailed();
    }

    public T Await<T>(Task<T> task, double limit, string property)
    {
        Await(() => task.IsCompleted, limit, property);
        Check(task.IsCompletedSuccessfully, property, $"{task.Exception?.InnerException?.Message}");
        ThrowIfFailed();
        return task.Result;
    }

    /// <summary>Does not throw, because the code under test would catch that in a callback.</summary>
    public void Check(bool holds, string property, [CallerArgumentExpression(nameof(holds))] string code = "")
    {
        if (!holds) Fail(property, code);
    }

    public void CheckRange(
        double value, double min, double max, string property, [CallerArgumentExpression(nameof(value))] string code = "")
    {
        if (value < min || value > max) Fail(property, FormattableString.Invariant($"{code} is {value:F1}, not {min:F1} to {max:F1}"));
    }

    public void Fail(string property, string detail) => Failure ??= $"{property}: {detail} (at {(long)Now} ms)";

    private bool RunUntil(Func<bool> condition, double limit)
    {
        var end = Scheduler.Clock + (long)(limit * TimeSpan.TicksPerMillisecond);
        while (!condition())
        {
            ThrowIfFailed();
            if (!Scheduler.TryRunNext(end)) return false;
        }

        return true;
    }

    private void ThrowIfFailed()
    {
        if (Failure is not null) throw new InvalidOperationException(Failure);
    }

    private void CheckException(Exception thrown)
    {
        var isUsual = thrown is IOException or SocketException or ConnectionRejectedException or RaftRequestException
            or OperationCanceledException or ObjectDisposedException or CommandStreamException;
        if (!isUsual && !HasBadInput) Fail("No unexpected exception", $"{thrown}");
    }
}
