using System.Text;
using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>The content of a log entry.</summary>
[Experimental("RXRAFT001")]
public closed record Payload
{
    /// <summary>The approximate size in bytes.</summary>
    public int Size => this switch
    {
        Command command => command.Bytes.Length + command.FenceSize,
        Noop or CheckState => 0,
        OpenSession open => Encoding.UTF8.GetByteCount(open.Proposer),
        ClockTick => sizeof(long),
        ClaimStream claim => 2 * sizeof(long) + Encoding.UTF8.GetByteCount(claim.Name),
        Configure configure => GetSize(configure.Configuration),
    };

    // 8 bytes for each id; a member may be in two sets.
    private static int GetSize(ClusterConfiguration configuration) => 16 * configuration.MemberSet.Count + configuration.Metadata.Size;

    /// <summary>The client request that created the entry, if there is one.</summary>
    public Option<RequestId> RequestId => this switch
    {
        Command command => command.Request,
        OpenSession openSession => openSession.Request,
        ClaimStream claim => claim.Request,
        Noop or CheckState or ClockTick or Configure => None,
    };

    /// <summary>The <see cref="SessionId.MachineNumber"/> of the state machine that the entry is for; none if it is for all.</summary>
    internal Option<int> MachineNumber => RequestId is { IsSome: true } request ? ((RequestId)request).Session.MachineNumber : None;

    /// <summary>No content. A new leader appends such an entry to have an entry of its own term.</summary>
    /// <remarks>§6.4: before it is committed, the leader's commit index may be too low.</remarks>
    public sealed record Noop : Payload
    {
        /// <summary>The shared instance.</summary>
        public static readonly Noop Instance = new();
    }

    /// <summary>A command for the state machine. Raft does not interpret its bytes.</summary>
    /// <param name="Request">The request. Every retry has the same one.</param>
    /// <param name="FirstUnanswered">
    /// The lowest sequence number in the session to which the client has not received an answer. Results below it are
    /// removed from the session.
    /// </param>
    /// <param name="Bytes">The serialized command. It must not change afterwards. Equality compares the content.</param>
    /// <remarks>§6.3.</remarks>
    public sealed record Command(RequestId Request, ulong FirstUnanswered, ReadOnlyMemory<byte> Bytes) : Payload
    {
        /// <summary>The time that the leader has measured since the previous command; 0 in a proposal.</summary>
        public TimeSpan TimeSincePrevious { get; init; }

        /// <summary>The highest <see cref="WallClock"/>: the end of the year 9999.</summary>
        internal const long MaxWallClock = 315_537_897_599_999;

        /// <summary>The cluster's wall clock, in milliseconds since the year 1 in UTC; 0 if it is that of the previous command.</summary>
        public long WallClock { get; init; }

        /// <summary>Identifies the request at all nodes; null if its caller gave no key.</summary>
        public IdempotencyKey? Key { get; init; }

        /// <summary>The clock whose due timer is applied, if the state has one. <see cref="Bytes"/> are what the leader expected.</summary>
        [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        internal TimerKind Timer { get; init; }

        /// <summary>The leases that must hold at this entry; null if there is none. The array must not change.</summary>
        [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        internal Fence[]? Fences { get; init; }

        internal int FenceSize => Fences is null ? 0 : Fence.GetSize(Fences);

        /// <inheritdoc/>
        public bool Equals(Command? other) =>
            other is not null && Request == other.Request && FirstUnanswered == other.FirstUnanswered
            && TimeSincePrevious == other.TimeSincePrevious && WallClock == other.WallClock
            && Timer == other.Timer && Fences.AsSpan().SequenceEqual(other.Fences)
            && Key == other.Key && Bytes.Span.SequenceEqual(other.Bytes.Span);

        /// <inheritdoc/>
        public override int GetHashCode()
        {
            var hash = new HashCode();
            hash.Add(Request);
            hash.AddBytes(Bytes.Span);
            return hash.ToHashCode();
        }
    }

    /// <summary>Opens a client session. The index of this entry becomes the session id.</summary>
    /// <param name="Request">
    /// A request without a session. If it is retried, another session is opened, and the first one is never used.
    /// </param>
    /// <param name="MaxSessions">
    /// The number of sessions to keep, above 0. It is part of the entry so that all state machines remove the same sessions.
    /// </param>
    /// <remarks>§6.3.</remarks>
    public sealed record OpenSession(RequestId Request, int MaxSessions) : Payload
    {
        /// <summary>
        /// Whether the session applies its commands only in the order of their sequence numbers, without a gap, and none after one that
        /// has failed. A command that comes too early has the outcome <c>Unknown</c>, and nothing about it is stored.
        /// </summary>
        public bool IsOrdered { get; init; }

        /// <summary>
        /// The <see cref="ApplyContext.ElapsedTime"/> without a command after which the session expires: the
        /// <see cref="ProtocolOptions.SessionLifetime"/> of the proposing node. Above 0, at most one day.
        /// </summary>
        public TimeSpan Lifetime { get; init; } = ProtocolOptions.Default.SessionLifetime;

        /// <summary>Names the node or the client that uses the session, only for operators. Empty at library level 1.</summary>
        internal string Proposer { get; init; } = "";

        /// <summary>Returns the id of the session, if this is the entry at an index.</summary>
        internal SessionId GetSessionId(LogIndex index) => SessionId.Create(Request.Session.MachineNumber, index);
    }

    /// <summary>Gives a named stream to a session, and ends the session that had it. The answer counts its applied commands.</summary>
    /// <param name="Name">The name of the stream: 1 to 256 bytes in UTF-8.</param>
    /// <param name="Session">An ordered session without commands. A claim never succeeds against a session with a higher id.</param>
    /// <remarks>
    /// Like the transactional id of Kafka, with the session id as the epoch. The session is opened before, by an entry of its own. So a
    /// delayed copy of either entry cannot take the stream from a later attempt.
    /// </remarks>
    public sealed record ClaimStream(string Name, SessionId Session) : Payload
    {
        private const string NoStream = "(RxRaft: no stream)";

        /// <summary>The <see cref="Limits.MaxNamedStreams"/> of the proposing node, so that all state machines use the same.</summary>
        public int MaxStreams { get; init; } = Limits.Default.MaxNamedStreams;

        /// <summary>The session that must still have the stream, if it is replaced; otherwise <see cref="SessionId.None"/>.</summary>
        public SessionId Previous { get; init; }

        /// <summary>Whether the stream is removed with its count, together with both sessions.</summary>
        public bool Forgets { get; init; }

        /// <summary>Whether it only ends its session.</summary>
        internal bool ClosesSession => Forgets && Name == NoStream;

        /// <summary>The commands of a session are numbered from 1, so 0 is free.</summary>
        internal RequestId Request => new(Session, 0);

        /// <summary>Whether all values are within their ranges. Check it for each claim that is decoded.</summary>
        internal bool IsValid => StreamName.IsValid(Name) && Session != SessionId.None && MaxStreams > 0;

        /// <summary>Creates the entry after which no command of a session is applied. It has that effect at every library level.</summary>
        internal static ClaimStream CloseSession(SessionId session) => new(NoStream, session) { Forgets = true };
    }

    /// <summary>A configuration. It is in force from the moment it is appended to the log.</summary>
    /// <param name="Configuration">The new configuration.</param>
    /// <remarks>§4.1.</remarks>
    public sealed record Configure(ClusterConfiguration Configuration) : Payload
    {
        /// <summary>Whether both have the same members and the same metadata.</summary>
        public bool Equals(Configure? other) =>
            other is not null && Configuration == other.Configuration && Configuration.Metadata == other.Configuration.Metadata;

        /// <inheritdoc/>
        public override int GetHashCode() => Configuration.GetHashCode();
    }

    /// <summary>Advances the replicated clock without a command, so that a restart loses little of a timer's waiting time.</summary>
    /// <param name="TimeSincePrevious">The time that the leader has measured since the previous command or tick; not negative.</param>
    public sealed record ClockTick(TimeSpan TimeSincePrevious) : Payload;

    /// <summary>Marks the index at which all members compare their states, and repeat the dry run of an upgrade.</summary>
    public sealed record CheckState : Payload
    {
        /// <summary>The shared instance.</summary>
        public static readonly CheckState Instance = new();
    }
}
