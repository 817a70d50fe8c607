namespace RxRaft;

/// <summary>A stream of commands has ended before all were applied. The inner exception says why.</summary>
/// <remarks>
/// The applied commands are always the first ones of the stream, without a gap: at least <see cref="AppliedCount"/>, and at most
/// <see cref="UncertainCount"/> more. No later command was applied, and none ever will be. For a named stream, both numbers
/// refer only to this attempt. An exception of the source is passed on unchanged, unless it would wrongly say that a retry is safe.
/// </remarks>
public sealed class CommandStreamException : RaftException
{
    /// <summary>Creates the exception for a stream that has ended at the command after the applied ones.</summary>
    /// <exception cref="ArgumentNullException">The cause is null.</exception>
    public CommandStreamException(long appliedCount, int uncertainCount, Exception cause)
        : base(CreateMessage(appliedCount, uncertainCount, cause), cause) =>
        (AppliedCount, UncertainCount) = (appliedCount, uncertainCount);

    /// <summary>
    /// The number of commands that were certainly applied. The stream has delivered the result of each, unless the inner exception is a
    /// <see cref="ResultLostException"/>: then it has delivered only the results before the lost one.
    /// </summary>
    public long AppliedCount { get; }

    /// <summary>
    /// The number of further commands, after <see cref="AppliedCount"/>, that may have been applied or may still be applied. If it is 0, a
    /// new stream can safely begin with the command after the applied ones. Otherwise only a read of the same client can tell where to
    /// begin, because these commands may be applied after any other read. A stream of <c>ProposeResumable</c> can always be continued.
    /// </summary>
    public int UncertainCount { get; }

    /// <summary>Whether no command of this attempt was or may be applied. <c>ProposeResumable</c> can always be retried.</summary>
    public override bool IsRetrySafe => AppliedCount == 0 && UncertainCount == 0;

    private static string CreateMessage(long appliedCount, int uncertainCount, Exception cause)
    {
        ArgumentNullException.ThrowIfNull(cause);
        var rest = uncertainCount == 0 ? "no later one" : TextFormat.Invariant($"perhaps up to {uncertainCount} more");
        return TextFormat.Invariant($"The first {appliedCount} commands of this attempt were applied, and {rest}. {cause.Message}");
    }
}
