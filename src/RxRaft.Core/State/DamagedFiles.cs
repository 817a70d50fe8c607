namespace RxRaft.Protocol;

/// <summary>The damage that the storage of a running node has found in its files. The node's memory is not affected.</summary>
/// <param name="Snapshot">The last entry of the current snapshot, and what is wrong with its file. A newer snapshot repairs it.</param>
/// <param name="Log">What is wrong with another file. The node could not start again, and has to be replaced.</param>
[Experimental("RXRAFT001")]
public sealed record DamagedFiles(Option<(LogPosition LastIncluded, string Problem)> Snapshot, Option<string> Log)
{
    /// <summary>Whether all members are equal. The generated method would start LanguageExt's scan of all types.</summary>
    public bool Equals(DamagedFiles? other) => other is not null && Snapshot.IsSameAs(other.Snapshot) && Log.IsSameAs(other.Log);

    /// <inheritdoc/>
    public override int GetHashCode() => Snapshot.IsSome ? 1 : 0;

    /// <summary>No damage.</summary>
    public static readonly DamagedFiles Intact = new(None, None);
}
