using System.Text;

namespace RxRaft.Transport;

/// <summary>Writes and reads what precedes a command that is applied only under a condition. formats.md describes the format.</summary>
internal static class ConditionEncoding
{
    private const int MinFenceLength = 3;

    /// <returns>False if the command has no condition.</returns>
    public static bool TryWriteCondition(this ByteWriter buffer, Payload.Command command)
    {
        if (command.Timer == TimerKind.ElapsedTime) buffer.WriteByte((byte)EntryKind.ElapsedTimer);
        else if (command.Timer == TimerKind.WallClock) buffer.WriteByte((byte)EntryKind.WallClockTimer);
        else if (command.Fences is { } fences) buffer.WriteFences(fences);
        else return false;

        return true;
    }

    /// <returns>A function that adds the condition to the command that follows; null if the next entry has no condition.</returns>
    public static Func<Payload.Command, Payload.Command>? ReadCondition(this ByteReader bytes)
    {
        if (bytes.TryReadByte((byte)EntryKind.ElapsedTimer)) return static command => command with { Timer = TimerKind.ElapsedTime };
        if (bytes.TryReadByte((byte)EntryKind.WallClockTimer)) return static command => command with { Timer = TimerKind.WallClock };

        return bytes.TryReadByte((byte)EntryKind.Fences) ? bytes.ReadFences() : null;
    }

    private static void WriteFences(this ByteWriter buffer, Fence[] fences)
    {
        buffer.WriteByte((byte)EntryKind.Fences);
        buffer.WriteVarint((ulong)fences.Length);
        foreach (var (machine, resource, token) in fences)
        {
            buffer.WriteBlock(Encoding.UTF8.GetBytes(machine));
            buffer.WriteBlock(Encoding.UTF8.GetBytes(resource));
            buffer.WriteVarint(unchecked((ulong)token));
        }
    }

    private static Func<Payload.Command, Payload.Command> ReadFences(this ByteReader bytes)
    {
        var fences = new Fence[bytes.ReadCount(MinFenceLength)];
        for (var i = 0; i < fences.Length; i++) fences[i] = new(bytes.ReadText(), bytes.ReadText(), unchecked((long)bytes.ReadVarint()));
        return command => command with { Fences = fences };
    }

    private static string ReadText(this ByteReader bytes) => Encoding.UTF8.GetString(bytes.ReadBlock().Span);
}
