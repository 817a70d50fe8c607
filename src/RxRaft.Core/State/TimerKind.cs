namespace RxRaft.Protocol;

/// <summary>The clock whose next timer an entry fires.</summary>
internal enum TimerKind : byte
{
    /// <summary>The entry's own command is applied. That includes the commands of timers below library level 2.</summary>
    None = 0,

    ElapsedTime = 1,
    WallClock = 2,
}
