using RxRaft.Wire;

namespace RxRaft;

/// <summary>Converts rejections to and from the replies of client.proto.</summary>
internal static class Rejections
{
    public static Reply CreateReply(RejectionCause cause, string reason) =>
        new() { Rejected = new() { Cause = (int)cause, Reason = reason } };

    public static Reply ToReply(this RequestOutcome.Rejected rejected) => CreateReply(rejected.Cause, rejected.Reason);

    public static RequestOutcome.Rejected ToOutcome(this Refusal refusal) =>
        new(ControlMessageReader.ReadRejectionCause(refusal.Cause), refusal.Reason);
}
