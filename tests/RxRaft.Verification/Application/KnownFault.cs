using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>A fault of RxRaft that is not mended yet. Delete its entry together with the fault.</summary>
/// <param name="Causes">The names of troubles. Any of them can cause it.</param>
/// <param name="Rules">The rules that it can be the first to break, for any of the three judges.</param>
internal sealed record KnownFault(string Name, string[] Causes, string[] Rules)
{
    private const string Uptime = "healthy processes keep running", Requests = "requests are answered";
    private const string Procedures = "the operator's procedures succeed";
    private const string Readiness = "a process that the cluster does not serve says so";
    private const string LockReport = "a lock that nobody gets is reported";

    /// <summary>What breaks when no node applies commands any more.</summary>
    private static readonly string[] NothingApplied = [Uptime, Requests, Procedures, Readiness, LockReport];

    private static readonly string[] LostState = ["acknowledged commands stay", "no node halts"];

    public static readonly KnownFault[] All =
    [
        new("main-rollback-loses-data", ["rollback of a first state machine"], LostState),
        new("main-canary-is-not-replicated", ["upgrade to a first state machine"], LostState),
        new("limit-locks-first-then-main",
            ["upgrade to a main state machine beside parts", "rollback of a main state machine beside parts"], NothingApplied),
        new("limit-rollback-of-unused-part", ["rollback without a limit"], NothingApplied),
        new("upgrade-limit-ignores-part", ["rollback of a new level of a part", "rollback of a new part"], NothingApplied),
        new("migration-stops-all-nodes", ["upgrade to a migration that throws", "rollback of a migration that throws"],
            [.. NothingApplied, "the remedy for ApplyStopped works"]),
    ];

    public bool MayExplain(SwarmFailure failure, SwarmResult run) => Rules.Contains(failure.Rule) && Causes.Intersect(run.Troubles).Any();
}
