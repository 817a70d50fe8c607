using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.Storage;

/// <summary>Points of a backup without a gap. Each of these indexes and times can be restored.</summary>
/// <param name="Path">That of its chain.</param>
internal sealed record BackupRange(
    string Path, string Cluster, ClusterIdentity ClusterIdentity, ulong FirstIndex, ulong LastIndex, DateTimeOffset From, DateTimeOffset To)
{
    /// <summary>The base with which it begins.</summary>
    [JsonIgnore]
    public (BackupChain Chain, BaseBackup Base) Source { get; init; }

    public override string ToString() => TextFormat.Invariant(
        $"{Path} has the entries {FirstIndex} to {LastIndex} of {Cluster}, from {BackupTimes.Format(From)} to {BackupTimes.Format(To)}");
}

/// <summary>What can be restored from a backup, after all its files were read.</summary>
/// <param name="Ranges">The oldest first.</param>
/// <param name="Problems">One for each file that is damaged, missing or too new.</param>
internal sealed record BackupSurvey(List<BackupRange> Ranges, List<InvalidBackupException> Problems)
{
    /// <param name="onProgress">Receives the number of bytes of a base that were checked so far. An exception ends the survey.</param>
    public static BackupSurvey Of(BackupDirectory directory, Action<long> onProgress)
    {
        var survey = new BackupSurvey([], []);
        foreach (var chain in directory.Chains)
            foreach (var backup in chain.Bases)
                try
                {
                    using var log = SavedLog.Open(chain, backup, onProgress);
                    survey.Add(log, backup);
                }
                catch (InvalidBackupException problem)
                {
                    survey.Problems.Add(problem);
                }

        if (directory.Unfinished is { } unfinished)
            survey.Problems.Add(new(unfinished.Path, "has no base yet, so its entries cannot be restored: see the messages of the backup"));
        return survey;
    }

    private void Add(SavedLog log, BaseBackup backup)
    {
        var previous = Ranges is [.., var last] && last.Source.Chain == log.Chain ? last : null;
        if (previous?.LastIndex >= backup.LastIndex.Value) return;

        var (snapshot, from) = (log.Base.Snapshot, log.FindFirstTime());
        var (index, to, identity) = (snapshot.LastIncluded.Index, from, snapshot.Configuration.Metadata.Identity);
        try
        {
            foreach (var (entries, confirmedAt) in log.Read())
            {
                if (confirmedAt > to) to = confirmedAt.Value;
                for (var i = 0; i < entries.RunCount; i++)
                {
                    var run = entries.GetRun(i);
                    index = run.Last.Index;
                    if (BackupTimes.Find(run.First) is { } time && time > to) to = time;
                    if (run.First.Payload is Payload.Configure(var members)) identity = members.Metadata.Identity;
                }
            }
        }
        catch (InvalidBackupException problem)
        {
            Problems.Add(problem);
        }

        var first = Math.Max(1, snapshot.LastIncluded.Index.Value);
        Ranges.Add(new(log.Chain.Path, log.Base.Start.Cluster.Name, identity, first, index.Value, from, to)
        {
            Source = (log.Chain, backup),
        });
    }
}
