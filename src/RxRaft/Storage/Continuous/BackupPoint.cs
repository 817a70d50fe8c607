namespace RxRaft.Storage;

/// <summary>Selects an entry in a backup, and so the state after it.</summary>
internal closed record BackupPoint
{
    /// <summary>The last entry.</summary>
    public sealed record Latest : BackupPoint
    {
        public override string ToString() => "the last entry";
    }

    /// <summary>The entry with an index.</summary>
    public sealed record AtIndex(LogIndex Index) : BackupPoint
    {
        public override string ToString() => TextFormat.Invariant($"entry {Index.Value}");
    }

    /// <summary>The last command before the first one that is later than a time.</summary>
    public sealed record AtTime(DateTimeOffset Time) : BackupPoint
    {
        public override string ToString() => BackupTimes.Format(Time);
    }
}
