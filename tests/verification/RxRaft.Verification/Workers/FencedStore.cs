using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace RxRaft.Verification.Workers;

/// <summary>The latest write of a partition, or under the lock, that the store has accepted.</summary>
internal sealed record AcceptedWrite(string Process, long Token, TimeSpan Time);

/// <summary>Checks real workers by the writes and the settings that they send. It knows nothing of the cluster. Thread-safe.</summary>
internal sealed class FencedStore(Func<TimeSpan> getTime)
{
    public const string LockName = "lock";

    /// <summary>For how long after a pause a process may write with its old tokens.</summary>
    public static readonly TimeSpan WakeUpTime = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, AcceptedWrite> latest = [];
    private readonly Dictionary<string, TimeSpan> lockedAt = [];
    private readonly Dictionary<string, TimeSpan> excusedUntil = [];
    private readonly Dictionary<string, long> minSettings = [];
    private long newestSetting;

    public WorkersAudit Audit { get => Volatile.Read(ref field); private set; } = new();

    public TimeSpan Now => getTime();

    public void Write(string process, string resource, long token)
    {
        lock (gate)
        {
            var before = latest.GetValueOrDefault(resource);
            if (before is null || token > before.Token || (token == before.Token && process == before.Process))
                Accept(resource, new(process, token, Now), isNewOwner: token != before?.Token);
            else if (token < before.Token && Now < excusedUntil.GetValueOrDefault(process))
                Audit = Audit with { Fenced = Audit.Fenced + 1 };
            else
                Audit = Audit with
                {
                    Overlaps = Audit.Overlaps.Add(
                        Describe(process, $"has written '{resource}' with token {token}, after {before.Process} with {before.Token}")),
                };
        }
    }

    /// <summary>Takes what a process has read from its options: a counter that only grows, and a copy from the same change.</summary>
    public void ReportSettings(string process, long value, long copy)
    {
        lock (gate)
        {
            var min = minSettings.GetValueOrDefault(process);
            if (value != copy || value < min)
                Audit = Audit with
                {
                    StaleSettings = Audit.StaleSettings.Add(Describe(process, $"has read {value} and its copy {copy}, when {min} was due")),
                };
            minSettings[process] = Math.Max(min, value);
            newestSetting = Math.Max(newestSetting, value);
        }
    }

    public void AcknowledgeSetting(long value)
    {
        lock (gate)
        {
            newestSetting = Math.Max(newestSetting, value);
            Audit = Audit with { Changes = Audit.Changes + 1 };
        }
    }

    /// <summary>The highest value of the counter that was acknowledged, or that any process has read.</summary>
    public long GetNewestSetting()
    {
        lock (gate) return newestSetting;
    }

    /// <summary>The highest value of the counter that a process has read, or had to start with.</summary>
    public long GetSetting(string process)
    {
        lock (gate) return minSettings.GetValueOrDefault(process);
    }

    /// <summary>Call it before a process starts: older values are stale in it.</summary>
    public void RequireNewestSetting(string process)
    {
        lock (gate) minSettings[process] = newestSetting;
    }

    /// <summary>Call it before a process is paused, and when it continues.</summary>
    public void SetPaused(string process, bool isPaused)
    {
        lock (gate) excusedUntil[process] = isPaused ? TimeSpan.MaxValue : Now + WakeUpTime;
    }

    public string? FindLockHolder()
    {
        lock (gate) return latest.GetValueOrDefault(LockName)?.Process;
    }

    public bool HasUsedLock(string process, TimeSpan since)
    {
        lock (gate) return lockedAt.GetValueOrDefault(process) > since;
    }

    /// <summary>Counts the partitions whose latest write is from a process, and later than a time.</summary>
    public int CountPartitions(string process, TimeSpan since)
    {
        lock (gate) return latest.Count(write => write.Key != LockName && write.Value.Process == process && write.Value.Time > since);
    }

    private void Accept(string resource, AcceptedWrite write, bool isNewOwner)
    {
        latest[resource] = write;
        if (resource == LockName) lockedAt[write.Process] = write.Time;

        Audit = Audit with { Writes = Audit.Writes + 1 };
        if (isNewOwner) Audit = resource == LockName ? Audit with { Locks = Audit.Locks + 1 } : Audit with { Moves = Audit.Moves + 1 };
    }

    private string Describe(string process, string problem) => $"At {Now.TotalSeconds:0.00} s, {process} {problem}";
}
