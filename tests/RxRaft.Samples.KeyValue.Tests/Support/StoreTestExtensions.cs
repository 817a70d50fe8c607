using System.Buffers;

namespace RxRaft.Samples.KeyValue;

internal static class StoreTestExtensions
{
    private static readonly StoreStateMachine StateMachine = new();

    /// <summary>Applies changes as one batch.</summary>
    /// <param name="time">The cluster's elapsed time, and the wall clock of the proposing node, in milliseconds.</param>
    public static Store Apply(this Store store, long time, params Change[] changes) =>
        StateMachine.Apply(store, new ChangeBatch(time, toSeq(changes).Strict())).State;

    public static byte[] SerializeToArray<T>(this ISerializer<T> serializer, T value)
    {
        var writer = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, writer);
        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Applies a batch whose time is also the cluster's elapsed time.</summary>
    public static (Store State, Seq<ChangeResult> Result) Apply(this StoreStateMachine stateMachine, Store store, ChangeBatch batch) =>
        stateMachine.Apply(store, batch, new() { ElapsedTime = TimeSpan.FromMilliseconds(batch.Time) });
}
