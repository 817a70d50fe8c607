namespace RxRaft.Protocol;

/// <summary>How slow the storage of a node is, as the runtime has measured it. Safety never depends on it.</summary>
/// <param name="WriteTime">The usual time until a write is durable; zero while that is far below the election timeout.</param>
/// <param name="SlowWriteStart">When the running write began, if it is slow; otherwise <see cref="MonotonicTime.Never"/>.</param>
[Experimental("RXRAFT001")]
public sealed record StorageStatus(TimeSpan WriteTime, MonotonicTime SlowWriteStart)
{
    /// <summary>The status of a storage without slow writes.</summary>
    public static readonly StorageStatus Fast = new(TimeSpan.Zero, MonotonicTime.Never);

    /// <summary>Longer times do not count, so that no wait is unlimited.</summary>
    internal static readonly TimeSpan MaxWriteTime = TimeSpan.FromSeconds(15);

    /// <summary>Whether writes delay the messages behind them noticeably.</summary>
    internal bool IsSlow => WriteTime > TimeSpan.Zero || SlowWriteStart != MonotonicTime.Never;

    /// <summary>The <see cref="GetAllowance"/> for this storage.</summary>
    internal TimeSpan Allowance => GetAllowance(WriteTime);

    /// <summary>Returns the time to add to a wait: two nodes write in turn, and each may have to end another write first.</summary>
    internal static TimeSpan GetAllowance(TimeSpan writeTime) => 4 * writeTime;
}
