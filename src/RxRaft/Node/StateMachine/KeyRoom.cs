namespace RxRaft;

/// <summary>Divides <see cref="Limits.KeyRoomBytes"/> among the state machines that use keys. Not thread-safe.</summary>
internal sealed class KeyRoom(long bytes)
{
    private int users;

    /// <summary>The bytes for each state machine that has joined.</summary>
    public long Share => bytes / Math.Max(1, users);

    public void Join() => users++;
}
