using System.Collections.Generic;
using System.Linq;

namespace RxRaft.DistributedLock;

/// <summary>Logs of earlier releases must give the same holders and tokens. So a changed rule or stored type needs a level.</summary>
public sealed class RecordingTests
{
    private const int ClientCount = 3;

    /// <summary>Few names, so that requests meet. The semaphore has the name of a lock, but a queue of its own.</summary>
    private static readonly LockTarget[] Targets =
    [
        new("a", LockMode.Shared), new("a", LockMode.Shared), new("a", LockMode.Shared), new("a", LockMode.Exclusive),
        new("a", LockMode.Semaphore, MaxCount: 2), new("a", LockMode.Semaphore, MaxCount: 2), new("É", LockMode.Exclusive),
    ];

    private static readonly LockTarget[] WrongTargets =
        [new("a", LockMode.Semaphore, MaxCount: 3), new("", LockMode.Exclusive), new("b", LockMode.Semaphore, MaxCount: 0)];

    public static TheoryData<string> Releases => [.. StoredReleases.RecordedVersions];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Locks_follow_the_rules_of_the_release(string version)
    {
        var workload = new Workload<LockTable>(new LockStateMachine(), Generate)
        {
            CheckDeterminism = StoredReleases.IsRecording,
        };

        var result = StoredReleases.UseRecordings(version, folder => UpgradeTest.Run(workload, folder, commandCount: 600));

        Assert.Empty(result.UntestedCommands);
    }

    private static ICommand<LockTable> Generate(SeededRandom random, int number, LockTable table)
    {
        var open = table.Leases.Entries.Keys.Where(table.Leases.IsOpen).ToList();
        if (open.Count < ClientCount) return new LockCommand.ForLeases(CreateOpen(random, number));

        var lease = Choose(random, open);
        var unknown = lease with { Number = number };
        var holders = table.Requests.Values.Where(request => request.Token > 0).Select(request => request.Key);
        var anyRequest = Choose(random, [.. table.Requests.Keys, unknown]);
        var acquire = new LockCommand.Acquire(unknown, Choose(random, Targets), lease.Number, Waits: random.NextBool(0.75));
        return random.NextInt(100) switch
        {
            < 42 => acquire,
            < 47 => acquire with { Target = Choose(random, WrongTargets) },
            < 49 => acquire with { Key = anyRequest },
            < 50 => acquire with { Lease = 0 },
            < 51 => acquire with { SeenToken = table.Leases.LastToken + 1_000_000 },
            < 76 => new LockCommand.Release(Choose(random, [.. holders.DefaultIfEmpty(unknown)])),
            < 82 => new LockCommand.Release(anyRequest),
            _ => new LockCommand.ForLeases(CreateLeaseCommand(random, table.Leases, anyRequest)),
        };
    }

    private static LeaseCommand.Open CreateOpen(SeededRandom random, int number)
    {
        var lease = new LeaseId(new Guid(number, 0, 0, new byte[8]), number);
        return new(lease, TimeSpan.FromSeconds(random.NextInt(12)), $"client {number}", SeenToken: 0);
    }

    private static LeaseCommand CreateLeaseCommand(SeededRandom random, LeaseTable leases, LeaseId claim)
    {
        var (id, entry) = Choose(random, [.. leases.Entries]);
        var released = Array(claim.Number);
        var knownToken = random.NextBool(0.5) ? entry.LastToken : 0;
        var silent = new SilentLease(id, entry.Version, TimeSpan.FromSeconds(random.NextInt(12)), FollowsStall: random.NextBool(0.3));
        return random.NextInt(18) switch
        {
            < 7 => new LeaseCommand.Renew(id, knownToken, random.NextBool(0.3) ? released : default, SeenToken: 0),
            < 8 => new LeaseCommand.Renew(id, knownToken, Released: default, SeenToken: entry.LastToken + 1),
            < 10 => new LeaseCommand.Release(id, released),
            < 14 => new LeaseCommand.SetDeadlines(Array(silent)),
            < 15 => new LeaseCommand.Close(id),
            < 16 => new LeaseCommand.Revoke(id),
            _ => new LeaseCommand.Revoke(claim),
        };
    }

    private static T Choose<T>(SeededRandom random, IReadOnlyList<T> items) => items[random.NextInt(items.Count)];
}
