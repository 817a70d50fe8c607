using System.Text;

namespace RxRaft.Client;

/// <summary>Converts each applied command once for all remote subscribers of a node, if it is recent and small. Thread-safe.</summary>
/// <remarks>An index has one place in a table, where it replaces an older one. Threads that convert it at once get equal values.</remarks>
internal sealed class ChangeCache<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine, int maxFrameBytes)
{
    private const int Capacity = 16_384;
    private const int MaxCachedBytes = 1 << 10;

    private Encoded?[] Results => field ??= new Encoded?[Capacity];

    private Decoded?[] Commands => field ??= new Decoded?[Capacity];

    /// <summary>Returns the command for a filter.</summary>
    public TCommand Decode(AppliedCommand<TResult> applied)
    {
        ref var place = ref Commands[applied.Index.Value % Capacity];
        if (Volatile.Read(ref place) is { } cached && cached.Index == applied.Index) return cached.Command;

        // A copy, because the command may keep its bytes, and with them those of a whole page.
        var command = stateMachine.CommandSerializer.Deserialize(applied.Bytes.ToArray());
        if (applied.Bytes.Length <= MaxCachedBytes) Volatile.Write(ref place, new(applied.Index, command));
        return command;
    }

    /// <summary>Returns the record of a command.</summary>
    public ChangeRecord Encode(AppliedCommand<TResult> applied)
    {
        ref var place = ref Results[applied.Index.Value % Capacity];
        if (Volatile.Read(ref place) is not { } result || result.Index != applied.Index)
        {
            result = EncodeResult(applied);
            if (result.Bytes.Length <= MaxCachedBytes) Volatile.Write(ref place, result);
        }

        return new(applied.Index, applied.Bytes, result.Bytes, result.IsLost);
    }

    private Encoded EncodeResult(AppliedCommand<TResult> applied)
    {
        try
        {
            var result = stateMachine.ResultSerializer.SerializeForFrame(applied.Result, maxFrameBytes);
            return new(applied.Index, result.ToByteArray(), IsLost: false);       // without the serializer's spare room
        }
        catch (Exception failure)
        {
            var reason = $"the node cannot send it: {Handshake.SanitizeForLog(failure.Message)}";
            return new(applied.Index, Encoding.UTF8.GetBytes(reason), IsLost: true);
        }
    }

    private sealed record Decoded(LogIndex Index, TCommand Command);

    private sealed record Encoded(LogIndex Index, byte[] Bytes, bool IsLost);
}
