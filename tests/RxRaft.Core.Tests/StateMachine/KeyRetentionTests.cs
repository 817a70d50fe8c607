using System.Buffers;

namespace RxRaft.Tests;

/// <summary>From library level 2, idempotency keys outlast their lifetime, and have a fingerprint and a start.</summary>
public class KeyRetentionTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1), Lifetime = 5 * Minute, Week = TimeSpan.FromDays(7);
    private static readonly TimeSpan Tick = new(1);

    private ReplicatedState<string> replica = ReplicatedState.CreateInitial(TextStateMachine.Instance) with { LibraryLevel = 2 };
    private DateTimeOffset wallClock = new(2030, 1, 1, 0, 0, 0, default);
    private TimeSpan pause;
    private int room = 100, maxKeys = 100;

    [Theory]
    [InlineData(0, "a")]
    [InlineData(1, "aa")]
    public void Key_is_kept_for_seven_days(int ticksAfterWeek, string expected)
    {
        Send(1);
        Wait(Week + ticksAfterWeek * Tick);

        Send(1);

        Assert.Equal(expected, replica.State);
    }

    [Fact]
    public void New_key_takes_the_room_of_the_oldest_one()
    {
        (room, maxKeys) = (2, 2);
        Send(1);
        Send(2);
        Wait(Lifetime + Tick);

        Assert.Null(Send(3));

        Assert.Equal([false, true, true], [IsKnown(1), IsKnown(2), IsKnown(3)]);
    }

    [Fact]
    public void Key_within_its_lifetime_never_loses_its_room()
    {
        (room, maxKeys) = (1, 2);
        Send(1);
        Wait(Lifetime);

        Assert.Null(Send(2));
        Assert.Equal(RejectionCause.TooManyIdempotencyKeys, Send(3));
        Assert.True(IsKnown(1));
    }

    [Fact]
    public void Old_keys_never_cause_a_rejection()
    {
        (room, maxKeys) = (1_000, 1_000);
        for (var key = 1; key <= 500; key++) Send(key);
        Wait(Lifetime + Tick);
        maxKeys = 1;

        Assert.Null(Send(501));
    }

    [Fact]
    public void Forgotten_key_with_a_start_is_refused()
    {
        var start = wallClock;
        Send(1, start);
        Wait(2 * Week);

        Assert.Equal(RejectionCause.IdempotencyKeyExpired, Send(1, start));
        Assert.Equal("a", replica.State);
    }

    [Fact]
    public void Start_is_refused_even_if_the_first_attempt_had_none()
    {
        var start = wallClock;
        Send(1);
        Wait(2 * Week);

        Assert.Equal(RejectionCause.IdempotencyKeyExpired, Send(1, start));
    }

    [Fact]
    public void Forgotten_key_of_a_caller_whose_clock_is_ahead_is_refused()
    {
        var start = wallClock + 2 * Minute;
        Assert.Null(Send(1, start));
        Wait(2 * Week);

        Assert.Equal(RejectionCause.IdempotencyKeyExpired, Send(1, start));
    }

    [Fact]
    public void Start_far_in_the_future_is_rejected() => Assert.Equal(RejectionCause.InvalidRequest, Send(1, wallClock + 3 * Minute));

    [Fact]
    public void Old_start_is_applied_while_nothing_is_forgotten()
    {
        Send(1);

        Assert.Null(Send(2, wallClock - 50 * Week));
    }

    [Fact]
    public void Operation_that_began_during_an_outage_is_applied_although_earlier_keys_are_forgotten()
    {
        room = 1;
        Send(1);
        var start = wallClock + Minute;
        wallClock += Week;
        Wait(Lifetime + Tick);
        Send(2);

        Assert.False(IsKnown(1));
        Assert.Null(Send(3, start));
    }

    [Fact]
    public void Wall_clock_that_was_years_ahead_does_not_refuse_later_operations()
    {
        var start = wallClock;
        Send(1, start);
        wallClock += 500 * Week;
        Send(2, wallClock);
        wallClock -= 500 * Week;
        Wait(2 * Week);

        Assert.Null(Send(3, wallClock - Week));
        Assert.Equal(RejectionCause.IdempotencyKeyExpired, Send(1, start));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(6)]
    public void Key_of_library_level_1_is_refused_after_it_is_forgotten(int minutesBeforeUpgrade)
    {
        var start = wallClock;
        replica = replica with { LibraryLevel = 1 };
        Apply(new(Hash(1), Lifetime, maxKeys));
        Wait(minutesBeforeUpgrade * Minute);
        Apply(key: null);
        replica = replica with { LibraryLevel = 2 };
        Send(2);
        Wait(2 * Week);

        Assert.Equal(RejectionCause.IdempotencyKeyExpired, Send(1, start));
    }

    [Fact]
    public void Upgrade_removes_all_keys_that_have_expired_at_library_level_1()
    {
        replica = replica with { LibraryLevel = 1 };
        for (var key = 1; key <= 100; key++) Apply(new(Hash(key), Lifetime, maxKeys));
        Wait(Lifetime + Tick);
        Apply(key: null);
        Assert.True(IsKnown(100));

        var upgraded = ClusterConfiguration.Of(1) with { Metadata = ClusterMetadata.Empty with { LibraryLevel = 2 } };
        replica = replica.Apply(new Payload.Configure(upgraded)).Replica;

        Assert.False(IsKnown(100));
    }

    [Fact]
    public void Key_of_library_level_1_answers_any_fingerprint()
    {
        Apply(new(Hash(1), Lifetime, maxKeys));

        Assert.Null(Send(1, fingerprint: 8));
        Assert.Equal("a", replica.State);
    }

    [Fact]
    public void Snapshot_keeps_fingerprints_and_starts()
    {
        var (first, second) = (wallClock, wallClock + Week);
        Send(1, first);
        Wait(Week);
        Send(2, second);
        Wait(Minute);
        Send(3);

        replica = ReplicatedStateFormat.Read(TextStateMachine.Instance, Write()) with { LibraryLevel = 2 };

        Assert.Equal(RejectionCause.IdempotencyKeyExpired, Send(1, first));
        Assert.Equal(RejectionCause.IdempotencyKeyReused, Send(2, second, fingerprint: 8));
        Assert.Null(Send(2, second));
        Wait(Week);
        Assert.Equal(RejectionCause.IdempotencyKeyExpired, Send(2, second));
    }

    [Theory]
    [InlineData(1, 9)]
    [InlineData(2, 10)]
    public void Snapshot_with_keys_has_the_version_of_its_library_level(int level, byte version)
    {
        replica = replica with { LibraryLevel = level };

        Apply(new(Hash(1), Lifetime, maxKeys));

        Assert.Equal(version, Write().Span[0]);
    }

    private static UInt128 Hash(int key) => new((ulong)key, (ulong)key << 32);

    private bool IsKnown(int key) => replica.ToBuilder().Keys.Find(Hash(key)) is not null;

    private void Wait(TimeSpan duration) => (pause, wallClock) = (pause + duration, wallClock + duration);

    /// <returns>The cause of the rejection; null if the command has a result.</returns>
    private RejectionCause? Send(int key, DateTimeOffset? start = null, uint fingerprint = 7)
    {
        var outcome = Apply(new(Hash(key), Lifetime, maxKeys)
        {
            KnownTime = replica.ElapsedTime + pause,
            Room = room,
            Fingerprint = fingerprint,
            StartedAt = start is { } time ? KeyRules.ToMilliseconds(time) : 0,
        });
        return outcome.HasResult ? null : Assert.IsType<RequestOutcome<RaftResult>.Rejected>(outcome).Cause;
    }

    private RequestOutcome<RaftResult> Apply(IdempotencyKey? key)
    {
        var command = TextStateMachine.CreateCommand(SessionId.None, 1, "a");
        (replica, var outcome) =
            replica.Apply(command with { Key = key, TimeSincePrevious = pause, WallClock = KeyRules.ToMilliseconds(wallClock) });
        pause = TimeSpan.Zero;
        return (RequestOutcome<RaftResult>)outcome.Case!;
    }

    private ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, replica, bytes);
        return bytes.WrittenMemory;
    }
}
