namespace RxRaft;

/// <summary>A command in the session of this node. It stays the same in every attempt.</summary>
/// <param name="Session">The session of this node.</param>
/// <param name="Command">The command, with its sequence number in the session.</param>
/// <param name="Deadline">See <see cref="PreparedCommand.Deadline"/>.</param>
internal readonly record struct SessionCommand(ClientSession Session, Payload.Command Command, long Deadline)
{
    public RequestId Request => Command.Request;

    /// <summary>Creates a command with the next sequence number of the session.</summary>
    public static SessionCommand Create(ClientSession session, PreparedCommand command)
    {
        var request = session.CreateRequestId();
        return new(session, new(request, session.FirstUnanswered, command.Bytes) { Key = command.Key }, command.Deadline);
    }

    /// <summary>Marks the command as completed: it was answered, or no caller waits for it any more.</summary>
    public void MarkCompleted() => Session.MarkCompleted(Request.Sequence);
}
