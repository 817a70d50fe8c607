namespace RxRaft.Transport;

/// <summary>Writes and reads what precedes a command that is applied only under a condition. formats.md describes the format.</summary>
internal static class ConditionEncoding
{
    /// <returns>False if the command has no condition.</returns>
    public static bool TryWriteCondition(this ByteWriter buffer, Payload.Command command)
    {
        if (command.Timer == TimerKind.None) return false;

        buffer.WriteByte((byte)(command.Timer == TimerKind.WallClock ? EntryKind.WallClockTimer : EntryKind.ElapsedTimer));
        return true;
    }

    /// <returns>A function that adds the condition to the command that follows; null if the next entry has no condition.</returns>
    public static Func<Payload.Command, Payload.Command>? ReadCondition(this ByteReader bytes)
    {
        if (bytes.TryReadByte((byte)EntryKind.ElapsedTimer)) return static command => command with { Timer = TimerKind.ElapsedTime };
        if (bytes.TryReadByte((byte)EntryKind.WallClockTimer)) return static command => command with { Timer = TimerKind.WallClock };

        return null;
    }
}
