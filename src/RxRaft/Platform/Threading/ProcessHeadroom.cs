using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Numbers of file descriptors and of threads.</summary>
internal readonly record struct Headroom(long Descriptors, long Threads)
{
    public static readonly Headroom Unlimited = new(int.MaxValue, int.MaxValue);

    /// <summary>What a new thread for outbox handlers must leave free. It is the most, because their items can wait.</summary>
    public static readonly Headroom AfterHandler = new(Descriptors: 160, Threads: 32);

    /// <summary>What a new subscriber must leave free. New ones are refused early, so that those already there can be served.</summary>
    public static readonly Headroom AfterSubscriber = new(Descriptors: 128, Threads: 24);

    /// <summary>What a new remote client or observer thread must leave free, for the log, the peers and the thread pool.</summary>
    public static readonly Headroom ForNode = new(Descriptors: 64, Threads: 16);

    /// <summary>Says in English what is below a reserve, and the remedy; null if nothing is.</summary>
    public string? FindShortage(Headroom reserve) =>
        Descriptors < reserve.Descriptors ? "the process is short of file descriptors: raise its limit (ulimit -n, LimitNOFILE)"
        : Threads < reserve.Threads ? "the process is short of threads: raise its limit (ulimit -u, TasksMax, pids.max)"
        : null;
}

/// <summary>Tells how many more file descriptors and threads Linux allows this process. Elsewhere it finds no limit. Thread-safe.</summary>
/// <remarks>It is too late to wait for a failure: that may hit the log, or the thread pool of .NET, which ends the process.</remarks>
internal static class ProcessHeadroom
{
    private const long MaxAgeMilliseconds = 100;

    private static readonly Lock Gate = new();
    private static Headroom measured;
    private static long validUntil;
    private static int usesSince;

    /// <summary>Asks for room for one more connection or thread.</summary>
    /// <returns>Null if the reserve is free. Otherwise what is short, and the remedy, in English.</returns>
    public static string? FindShortage(Headroom reserve)
    {
        if (!OperatingSystem.IsLinux()) return null;
        if (ThreadStarter.Instance.Headroom.FindShortage(reserve) is { } failedStart) return failedStart;

        lock (Gate)
        {
            // A thread of .NET can take two descriptors.
            var atWorst = new Headroom(measured.Descriptors - 3 * usesSince, measured.Threads - usesSince);
            if (Environment.TickCount64 >= validUntil || (usesSince > 0 && atWorst.FindShortage(reserve) is not null))
            {
                measured = Measure(root: "/");
                validUntil = Environment.TickCount64 + MaxAgeMilliseconds;
                usesSince = 0;
            }

            var shortage = measured.FindShortage(reserve);
            if (shortage is null) usesSince++;
            return shortage;
        }
    }

    /// <summary>Reads the files of proc(5) and cgroups(7) below a directory.</summary>
    public static Headroom Measure(string root)
    {
        const int TooManyFilesInSystem = 23, TooManyFilesInProcess = 24;
        try
        {
            var limits = File.ReadAllLines(Path.Join(root, "proc/self/limits"));
            var status = File.ReadAllLines(Path.Join(root, "proc/self/status"));
            var maxDescriptors = FindNumber(limits, "Max open files") ?? int.MaxValue;

            // Counting takes time for each descriptor. Far from the limit, the size of their table is enough.
            var descriptors = FindNumber(status, "FDSize:") ?? maxDescriptors;
            if (maxDescriptors - descriptors < 2 * Headroom.AfterSubscriber.Descriptors)
                descriptors = Directory.EnumerateFileSystemEntries(Path.Join(root, "proc/self/fd")).Count();

            var threadsOfUser = FindNumber(limits, "Max processes") - FindNumber(status, "Threads:");
            var threads = FindControlGroups(root).Select(CountFreeThreads).Append(threadsOfUser).Min();
            return new(maxDescriptors - descriptors, threads ?? int.MaxValue);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.HResult is TooManyFilesInSystem or TooManyFilesInProcess ? default : Headroom.Unlimited;
        }
    }

    /// <summary>Returns the directories of the groups that can limit the threads, in both versions of cgroups.</summary>
    private static IEnumerable<string> FindControlGroups(string root)
    {
        foreach (var line in ReadIfPresent(root, "proc/self/cgroup"))
        {
            if (line.Split(':', 3) is not [_, ("" or "pids") and var controller, var own]) continue;

            for (var group = own; group is not null; group = Path.GetDirectoryName(group))
                yield return Path.Join(root, "sys/fs/cgroup", controller, group);
        }
    }

    private static long? CountFreeThreads(string group) =>
        FindNumber(ReadIfPresent(group, "pids.max"), label: "") - FindNumber(ReadIfPresent(group, "pids.current"), label: "");

    private static string[] ReadIfPresent(string directory, string name)
    {
        var path = Path.Join(directory, name);
        return File.Exists(path) ? File.ReadAllLines(path) : [];
    }

    /// <returns>Null if no number follows the label, as for a limit that is not set.</returns>
    private static long? FindNumber(string[] lines, string label)
    {
        var line = lines.FirstOrDefault(line => line.StartsWith(label, StringComparison.Ordinal));
        var word = line?[label.Length..].TrimStart().Split(' ')[0];
        return long.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
