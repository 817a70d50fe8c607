namespace RxRaft.Storage;

/// <summary>The part of the segment files that contains the durable log.</summary>
/// <param name="FirstSegment">Inclusive: the number of the first segment.</param>
/// <param name="LastSegment">Inclusive: the number of the last one.</param>
/// <param name="EndOffset">The offset after the last durable frame in the last segment.</param>
internal readonly record struct LogExtent(ulong FirstSegment, ulong LastSegment, long EndOffset);
