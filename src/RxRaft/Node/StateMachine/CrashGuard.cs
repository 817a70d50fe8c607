namespace RxRaft;

/// <summary>Finds a command that ends the process, as a stack overflow does, and ends the loop of crashes. Not thread-safe.</summary>
/// <remarks>
/// It costs a running node nothing: it watches only the commands that the node had stored at its start, but never applied. A kill can hit
/// any command by chance, so only two crashes in a row at the same one stop the node from applying it.
/// </remarks>
internal sealed class CrashGuard
{
    private const int MaxAttempts = 2;

    /// <summary>Each watched command costs two writes. A log without digests, as after a restore, would otherwise replay slowly.</summary>
    private const ulong MaxWatchedEntries = 100_000;

    private readonly IStorage storage;
    private readonly ClusterIdentity cluster;
    private readonly uint build;
    private readonly ApplyMarker earlier;

    /// <summary>The watched entries, inclusive.</summary>
    private readonly LogIndex first, last;

    /// <param name="start">The state of the node before its first step.</param>
    public CrashGuard(NodeState start, IStorage storage)
    {
        (this.storage, cluster, build) = (storage, start.Configuration.Metadata.Identity, start.Identity.Info.Build);
        var (log, results) = (start.Log, new StoredResults(storage, () => cluster));
        for (var index = log.LastIndex; index > start.Snapshot.LastIncluded.Index && results.Find(index) is null; index = index.Previous)
        {
            if (log[index].Payload is not Payload.Command) continue;

            (first, last) = (index, LogIndex.Max(last, index));
        }

        if (last == LogIndex.Zero) return;

        earlier = ApplyMarker.Read(storage, cluster) is var marker && marker.Build == build ? marker : default;
        var isMarked = earlier.Index >= first && earlier.Index <= last;
        last = LogIndex.Min(last, new(first.Value + MaxWatchedEntries));
        Report = isMarked ? $"The last run has ended while it applied the entry at {earlier.Index} {Describe(log[earlier.Index])}"
            : start.Options.CheckReplay && results.WasWritten()
                ? $"The last run has ended before it had applied the entry at {first} {Describe(log[first])}"
            : null;
    }

    /// <summary>Names the command at which the last run has ended, or the first that it may have been; null if none is known.</summary>
    public string? Report { get; }

    /// <summary>Whether each entry of a run must be applied alone, between <see cref="Begin"/> and <see cref="End"/>.</summary>
    public bool Watches(EntryRun run) => run.First.Index <= last && run.Last.Index >= first && run.First.Payload is Payload.Command;

    /// <returns>Null if the entry may be applied.</returns>
    public Input.ApplyStopped? Begin(LogEntry entry)
    {
        var attempts = entry.Index == earlier.Index ? earlier.Attempts : 0;
        var stops = attempts >= MaxAttempts;

        // After a stop, the next start has one more attempt: the cause may have been a lack of memory.
        new ApplyMarker(entry.Index, build, stops ? MaxAttempts - 1 : attempts + 1).Write(storage, cluster);
        return !stops ? null : new(
            entry.Index.Previous,
            $"the process has ended twice while it applied the entry at {entry.Index} {Describe(entry)}, as after a stack overflow. "
            + "Deploy a release whose Apply throws for that command, or restore the entries up to "
            + TextFormat.Invariant($"{entry.Index.Previous.Value}: see 'A command crashes all nodes' in the runbook"));
    }

    /// <summary>Notes that the entry was survived. The marker of the last run stays until the replay has passed its entry.</summary>
    public void End(LogIndex index) => (index < earlier.Index ? earlier : default).Write(storage, cluster);

    private static string Describe(LogEntry entry) =>
        entry.Payload is Payload.Command command ? $"(command: {CommandText.GetName(command.Bytes)})" : "(no command)";
}
