namespace RxRaft.Transport;

/// <summary>Converts the claim of a stream to and from its message in raft.proto, for the network and for the log.</summary>
internal static class StreamClaimEncoding
{
    public static Proto.StreamClaim ToProto(Payload.ClaimStream claim) => new()
    {
        Name = claim.Name,
        Session = claim.Session.Value,
        Previous = claim.Previous.Value,
        Forgets = claim.Forgets,
        MaxStreams = claim.MaxStreams,
    };

    /// <exception cref="InvalidFrameException">A value is out of its range.</exception>
    public static Payload.ClaimStream FromProto(Proto.StreamClaim proto)
    {
        var claim = new Payload.ClaimStream(proto.Name, new(proto.Session))
        {
            Previous = new(proto.Previous),
            Forgets = proto.Forgets,
            MaxStreams = proto.MaxStreams,
        };
        return claim.IsValid
            ? claim
            : throw new InvalidFrameException("A stream claim needs a name of 1 to 256 bytes, and session and max_streams above 0");
    }
}
