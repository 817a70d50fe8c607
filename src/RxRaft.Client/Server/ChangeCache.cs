using Google.Protobuf;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Converts each applied command once for all remote subscribers of a node, if it is recent and small. Thread-safe.</summary>
/// <remarks>An index has one place in a table, where it replaces an older one. Threads that convert it at once get equal values.</remarks>
internal sealed class ChangeCache<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine, int maxFrameBytes)
{
    private const int Capacity = 16_384;
    private const int MaxCachedBytes = 1 << 10;

    private Change?[] Changes => field ??= new Change?[Capacity];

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

    /// <summary>Returns the message of a command. It must not be changed.</summary>
    public Change Encode(AppliedCommand<TResult> applied)
    {
        ref var place = ref Changes[applied.Index.Value % Capacity];
        if (Volatile.Read(ref place) is { } cached && cached.Index == applied.Index.Value) return cached;

        var change = new Change { Index = applied.Index.Value, Command = ByteString.CopyFrom(applied.Bytes.Span) };
        try
        {
            var result = LimitedBuffer.Serialize(maxFrameBytes, output => stateMachine.ResultSerializer.Serialize(applied.Result, output));
            change.Result = ByteString.CopyFrom(result.Span);       // without the serializer's spare room
        }
        catch (Exception failure)
        {
            change.ResultLost = $"the node cannot send it: {Handshake.SanitizeForLog(failure.Message)}";
        }

        if (change.CalculateSize() <= MaxCachedBytes) Volatile.Write(ref place, change);
        return change;
    }

    private sealed record Decoded(LogIndex Index, TCommand Command);
}
