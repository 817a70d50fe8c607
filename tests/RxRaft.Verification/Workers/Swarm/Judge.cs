using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Verification.Workers;

/// <summary>The store outside the cluster, with the true time. It knows only what workers write, and which are dead or paused.</summary>
internal sealed class Judge(Func<TimeSpan> now, TextWriter trace)
{
    public const string NoOverlap = "Work ends before it starts elsewhere", CurrentSettings = "Settings are current";

    /// <summary>The number of the resource that the lock protects. The others are partitions.</summary>
    public const int LockedResource = -1;

    private readonly Dictionary<int, long> highestTokens = [];
    private readonly List<Ownership> open = [];
    private readonly SortedSet<int> writtenSettings = [0];

    public (string Rule, string Detail)? Failure { get; private set; }

    public int Ownerships { get; private set; }

    /// <summary>How often work has started on a partition.</summary>
    public int Moves { get; private set; }

    public int FencedWrites { get; private set; }

    /// <summary>The highest value whose change was acknowledged.</summary>
    public int LatestSetting => writtenSettings.Max;

    public int CountPartitions(Incarnation owner) => open.Count(work => work.Owner == owner && work.Resource != LockedResource);

    public void Check(bool holds, string rule, string detail = "")
    {
        if (!holds) Failure ??= (rule, $"at {Transcript.FormatTime(now())} {detail}");
    }

    /// <summary>Takes the first write of an owner.</summary>
    public void Begin(Ownership work)
    {
        Trace("begins", work);
        if (open.Find(other => other.Resource == work.Resource && !IsExcused(other.Owner)) is { } earlier)
            Check(false, NoOverlap, $"{work} begins during {earlier}");
        Check(work.Token > highestTokens.GetValueOrDefault(work.Resource), "Fencing tokens grow", work.Owner.Name);
        highestTokens[work.Resource] = work.Token;
        open.Add(work);
        Ownerships++;
        if (work.Resource != LockedResource) Moves++;
    }

    /// <summary>Takes the last write of an owner.</summary>
    public void End(Ownership work)
    {
        Trace("ends", work);
        open.Remove(work);
        if (work.Token == highestTokens[work.Resource]) return;

        FencedWrites++;
        Check(IsExcused(work.Owner), NoOverlap, $"{work} writes long after its pause");
    }

    public void OnSettingWritten(int value) => Check(writtenSettings.Add(value), "One compare-and-set wins", $"{value}");

    private bool IsExcused(Incarnation process) => now() <= process.ExcusedUntil;

    private void Trace(string verb, Ownership work)
    {
        if (trace != TextWriter.Null) trace.WriteLine($"{Transcript.FormatTime(now())}  {work} {verb}");
    }
}

internal sealed record Ownership(Incarnation Owner, int Resource, long Token)
{
    public override string ToString() => $"the work of {Owner.Name} on {Resource} with token {Token}";
}

/// <summary>One start of a process.</summary>
/// <param name="setting">The latest value that was acknowledged before that start.</param>
internal sealed class Incarnation(string name, int setting)
{
    public string Name => name;

    /// <summary>Until then the process cannot have stopped its work, because it is dead or was paused.</summary>
    public TimeSpan ExcusedUntil { get; set; }

    /// <summary>The process must never see a lower value.</summary>
    public int Setting { get; set; } = setting;

    /// <summary>The values of the members that it has observed last.</summary>
    public IReadOnlyList<string> Members { get; set; } = [];

    public int LocksTaken { get; set; }
}
