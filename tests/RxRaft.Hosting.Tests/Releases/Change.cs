using System.Collections.Generic;

namespace RxRaft.Hosting.Releases;

/// <summary>An ordinary change of a domain, made in two ways.</summary>
/// <param name="Verdict">What must happen to <see cref="WithoutLevel"/>.</param>
internal sealed record Change(string Name, Verdict Verdict)
{
    /// <summary>The releases that the cluster has run so far, from the first.</summary>
    public required IReadOnlyList<Release> Before { get; init; }

    /// <summary>The change as the manual describes it. A harmless change needs no level, but must also work with one.</summary>
    public Release WithLevel
    {
        get => field ?? WithoutLevel with { MaxLevel = Before[^1].Level + 1 };
        init;
    }

    /// <summary>The change as somebody makes it who has not read the manual.</summary>
    public required Release WithoutLevel { get; init; }

    public History History { get; init; } = History.SnapshotAndLog;

    /// <summary>The time that a mail takes. A slow one is still in the outbox when the next release starts.</summary>
    public TimeSpan MailDelay { get; init; }

    /// <summary>Whether <see cref="WithoutLevel"/> does. By default only if it is harmless.</summary>
    public bool PassesUpgradeTest { get; init; } = Verdict is Verdict.Harmless;
}

/// <summary>What is on the disks when the canary starts.</summary>
internal enum History { SnapshotAndLog, OnlyLog, OnlySnapshot }

internal abstract record Verdict
{
    /// <summary>The release works.</summary>
    public sealed record Harmless : Verdict;

    /// <summary>The process exits, with an error that contains these words.</summary>
    public sealed record RefusedAtStart(params string[] Words) : Verdict;

    /// <summary>The node starts, but stops applying before it serves anything.</summary>
    public sealed record StoppedByReplay : Verdict;

    /// <summary>The node serves, and stops applying when the nodes compare their states.</summary>
    public sealed record StoppedByComparison : Verdict;

    /// <summary>The comparison raises an alarm, but the node keeps serving, because its stored bytes prove no difference.</summary>
    public sealed record ReportedByComparison : Verdict;

    /// <summary>The cluster notices nothing.</summary>
    public sealed record FoundOnlyByUpgradeTest : Verdict;
}
