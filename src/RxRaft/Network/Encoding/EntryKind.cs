namespace RxRaft.Transport;

/// <summary>The first byte of an encoded entry. formats.md describes what follows each.</summary>
internal enum EntryKind : byte
{
    Noop = 0,
    Command = 1,
    OpenSession = 2,
    Configure = 3,
    CheckState = 4,
    TimedCommand = 5,
    KeyedCommand = 6,
    OpenOrderedSession = 7,
    ClockTick = 8,
    ClaimStream = 9,

    /// <summary>A command that differs from the entry before it only in its bytes and its sequence number, and has no times.</summary>
    NextCommand = 10,

    /// <summary>The same with an idempotency key.</summary>
    NextKeyedCommand = 11,

    /// <summary>A <see cref="KeyedCommand"/> whose key has a room, a fingerprint and a start. From library level 2.</summary>
    RetainedKeyCommand = 12,

    /// <summary>A <see cref="NextKeyedCommand"/> with such a key.</summary>
    NextRetainedKeyCommand = 13,

    /// <summary>Precedes a command with <see cref="TimerKind.ElapsedTime"/>. From library level 2.</summary>
    ElapsedTimer = 20,

    /// <summary>Precedes a command with <see cref="TimerKind.WallClock"/>. From library level 2.</summary>
    WallClockTimer = 21,

    /// <summary>Precedes a command with <see cref="Payload.Command.Fences"/>. From library level 2.</summary>
    Fences = 22,

    /// <summary>Precedes a session with a <see cref="Payload.OpenSession.Proposer"/>. From library level 2.</summary>
    Proposer = 23,
}
