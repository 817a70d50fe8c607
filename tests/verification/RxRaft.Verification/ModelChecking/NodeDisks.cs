namespace RxRaft.Verification.ModelChecking;

/// <summary>The disks of a node.</summary>
/// <param name="Current">The disk that the node uses, and restarts with after a crash.</param>
/// <param name="Removed">The disks that it had before, as they were when they were removed.</param>
internal sealed record NodeDisks(PersistentState Current, Seq<PersistentState> Removed)
{
    /// <summary>The single disk of a node that has never started.</summary>
    public static readonly NodeDisks Blank = new(PersistentState.Empty, []);

    /// <summary>How often the node has started, on any of its disks.</summary>
    public ulong StartCount => Removed.Fold(GetStartCount(Current), (sum, disk) => sum + GetStartCount(disk));

    /// <summary>Returns the disks with which the node restarts after an action that stops it.</summary>
    public NodeDisks Change(ActionKind kind, int argument) => kind switch
    {
        ActionKind.Crash => this,
        ActionKind.Wipe => new(PersistentState.Empty, Removed.Add(Current)),
        ActionKind.ReturnDisk => new(Removed[argument], Removed.Take(argument).Concat(Removed.Skip(argument + 1)).Add(Current).Strict()),
        _ => throw Unreachable.Case(kind),
    };

    private static ulong GetStartCount(PersistentState disk) => disk.Metadata?.Info.StartCount ?? 0;
}
