using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Rejected = RxRaft.Protocol.RequestOutcome.Rejected;

namespace RxRaft;

/// <summary>Makes single attempts of the commands, sessions and claims of remote clients. Thread-safe.</summary>
internal sealed class CommandHandler<TState>(StateMachineNode<TState> node, ServedMachine<TState> machine)
{
    /// <summary>Every node checks each of them.</summary>
    private const int MaxLeases = 1_000;

    private readonly CommandAdmission<TState>? admit = node.Definition.Admit;

    /// <summary>One delegate for all commands.</summary>
    private Func<RequestOutcome<RaftResult>, Reply> CreateExactReply => field ??= outcome => CreateReply(outcome, isExact: true);

    /// <inheritdoc cref="CreateExactReply"/>
    private Func<RequestOutcome<RaftResult>, Reply> CreatePlainReply => field ??= outcome => CreateReply(outcome, isExact: false);

    private RoundTripCheck RoundTrips =>
        field ??= new(node.StateMachine.Contract, node.Definition.Queries.Select(query => query.ResultType).OfType<Type>());

    /// <inheritdoc cref="IRequestHandler.EnqueueAsync"/>
    public Task EnqueueAsync(Command command, RequestScope scope, ReplyTarget target, CancellationToken cancellationToken)
    {
        var accepted = Accept(command, scope);
        if (accepted.IsLeft)
        {
            target.Reject((Rejected)accepted);
            return Task.CompletedTask;
        }

        var createReply = scope.Client.ReadsExactJson ? CreateExactReply : CreatePlainReply;
        var prepared = (PreparedCommand)accepted;
        if (command.Session is null)
        {
            AnswerFromKey(prepared.Key!, target, createReply, cancellationToken);
            return Task.CompletedTask;
        }

        if (!IsOwn(command.Session) || prepared.NeedsCurrentLevels(node.State, node.MachineName))
            return CheckAgainAndEnqueueAsync(command, prepared, target, createReply, cancellationToken);

        Enqueue(command, prepared, target, createReply, cancellationToken);
        return Task.CompletedTask;
    }

    public async Task<Func<Reply>> OpenSessionAsync(bool isOrdered, RequestScope scope, CancellationToken cancellationToken)
    {
        var client = scope.Access.Name is { } name ? $"client:{name}" : "client";
        var deadline = machine.Requests.CreateDeadline();
        var outcome = await machine.Requests.OpenSession(node.MachineName, isOrdered, client, deadline, cancellationToken).ContinueInline();
        var lifetime = (uint)node.State.Options.SessionLifetime.TotalMilliseconds;
        return () => outcome is RequestOutcome<SessionId>.Applied(var id)
            ? new() { Session = new() { ClusterIdentity = machine.ClusterIdentity, Id = id.Value, LifetimeMs = lifetime } }
            : machine.CreateFailure(outcome);
    }

    public async Task<Func<Reply>> ClaimStreamAsync(Claim request, CancellationToken cancellationToken)
    {
        if (request.Session is not { Id: > 0 } session || !StreamName.IsValid(request.Name))
            return () => Rejections.CreateReply(RejectionCause.InvalidRequest, $"a claim needs a session, and a name: {StreamName.Rule}");

        // This node may not know the cluster's identity yet. In a restored cluster, the id may belong to another session.
        if (!IsOwn(session))
        {
            var read = await machine.TryReadAsync(cancellationToken).ContinueInline();
            if (read is not RequestOutcome<bool>.Applied) return () => machine.CreateFailure(read);
            if (!IsOwn(session))
                return () => Rejections.CreateReply(RejectionCause.SessionExpired, "the cluster was restored: run the stream again");
        }

        var claim = new Payload.ClaimStream(request.Name, new(session.Id)) { Previous = new(request.Previous), Forgets = request.Forgets };
        var outcome = await machine.Requests.ClaimStream(claim, machine.Requests.CreateDeadline(), cancellationToken).ContinueInline();
        return () => outcome is RequestOutcome<StreamProgress>.Applied(var progress)
            ? new() { AppliedCount = progress.AppliedCount, LastCommand = progress.LastCommand }
            : machine.CreateFailure(outcome);
    }

    private static string? FindMalformedField(Command command)
    {
        if (command is { Session: null, Key.Text.Length: > 0 }) return null;
        if (command.Leases.Count > MaxLeases) return $"the command depends on more than {MaxLeases} leases: link fewer locks to its token";
        if (command.Session is not { Id: > 0 }) return "the command has no session: open one first";
        if (command.FirstUnanswered == 0 || command.FirstUnanswered > command.Sequence || command.Sequence > long.MaxValue)
            return $"sequence is {command.Sequence} and first_unanswered {command.FirstUnanswered}: "
                + "it must hold that 1 <= first_unanswered <= sequence < 2^63";
        return command.Key is { Text: "" } or { KnownTime: < 0 } or { CallAge: < 0 } or { StartedAt: < 0 or > Payload.Command.MaxWallClock }
            ? "the idempotency key is empty, or one of its times is negative or after the year 9999"
            : null;
    }

    private static CommandKey? Decode(Key? key) =>
        key is null ? null : new(key.Text) { StartedAt = key.StartedAt, Fingerprint = key.Fingerprint };

    private Either<Rejected, PreparedCommand> Accept(Command command, RequestScope scope)
    {
        if (machine.FindTooOld(scope.Client) is { } tooOld) return tooOld;
        if (FindMalformedField(command) is { } problem) return new Rejected(RejectionCause.InvalidRequest, problem);

        var read = Prepare(command, scope);
        return read.IsRight ? CheckSize((PreparedCommand)read) : read;
    }

    /// <remarks>The leader checks it, too. But a follower may be unable to forward the command, whose outcome would stay unknown.</remarks>
    private Either<Rejected, PreparedCommand> CheckSize(PreparedCommand prepared)
    {
        var limit = node.State.Options.Limits.MaxCommandBytes;
        if (prepared.Bytes.Length > limit)
            return new Rejected(
                RejectionCause.TooLarge, $"the command has {prepared.Bytes.Length} bytes, and {nameof(Limits.MaxCommandBytes)} is {limit}");
        return prepared;
    }

    /// <summary>Only a command that this node can read may enter the log. Otherwise all nodes would stop applying.</summary>
    /// <remarks>The client's level counts, too. In a format other than JSON, an old node may read a new value without an error.</remarks>
    private Either<Rejected, PreparedCommand> Prepare(Command command, RequestScope scope)
    {
        var key = Decode(command.Key);
        if (command.FeatureLevel > node.StateMachine.MaxFeatureLevel)
            return new PreparedCommand(Bytes: default, command.FeatureLevel) { Key = key };

        try
        {
            var bytes = (command.ExactCommand.IsEmpty ? command.Command_ : command.ExactCommand).Memory;
            var value = Read(bytes, scope.Client) ?? throw new FormatException("It is null");
            if (FindErasedMember(value, scope.Client) is { } erased) return new Rejected(RejectionCause.ClientTooOld, erased);

            if (admit?.Invoke(value, scope.Access) is { } admitted)
            {
                if (admitted.IsLeft) return (Rejected)admitted;

                value = (ICommand<TState>)admitted.Case;
            }

            var prepared = PreparedCommand.Create(node.StateMachine, value, machine.Requests.Queue, source: bytes)
                .AllowLevel1(node.StateMachine.CommandSerializer, node.State);
            if (key is not null) key = key with { Fingerprint = key.GetFingerprint(node.StateMachine, value, prepared.Bytes.Span) };
            var level = Math.Max(prepared.FeatureLevel, command.FeatureLevel);
            return prepared with { FeatureLevel = level, Key = key, Leases = ReadLeases(command) };
        }
        catch (Exception failure) when (failure.GetBaseException() is OutOfMemoryException)
        {
            return new Rejected(RejectionCause.Unspecified, $"{node.Id} has no memory to read the command: try again, or give it more");
        }
        catch (Exception failure)
        {
            return new Rejected(RejectionCause.InvalidRequest,
                $"{node.Id} cannot read the command; if it is new, it needs a feature level: {Handshake.SanitizeForLog(failure.Message)}");
        }
    }

    /// <remarks>A client sends only the leases of this cluster.</remarks>
    private HeldLease[]? ReadLeases(Command command) => command.Leases.Count == 0
        ? null
        : [.. command.Leases.Select(one => new HeldLease(new(one.Machine, one.Resource, one.Token), () => new(machine.ClusterIdentity)))];

    /// <remarks>A client that still supports a dropped level may send members that this program has deleted. These are skipped.</remarks>
    private ICommand<TState>? Read(ReadOnlyMemory<byte> bytes, ClientVersion client) =>
        client.MinFeatureLevel > 0 && client.MinFeatureLevel < node.StateMachine.MinFeatureLevel
            ? node.StateMachine.CommandSerializer.Deserialize(bytes)
            : node.StateMachine.CommandSerializer.ReadRequest(bytes);

    /// <remarks>A client that leaves its levels 0 is not checked.</remarks>
    private string? FindErasedMember(ICommand<TState> command, ClientVersion client) =>
        client.MaxFeatureLevel > 0 && client.MaxFeatureLevel < machine.FeatureLevel
            ? RoundTrips.FindProblem(node.StateMachine.Commands[command.GetType()].Name, client.MaxFeatureLevel, machine.FeatureLevel)
            : null;

    /// <summary>Whether a session can be one of this state machine. Its id decides which state machine gets a command.</summary>
    private bool IsOwn(Session session)
    {
        var id = new SessionId(session.Id);
        var ownNumber = node.State.CommittedMetadata.FindMachineNumber(node.MachineName).IfNone(-1);
        return session.ClusterIdentity == machine.ClusterIdentity && id.MachineNumber == ownNumber && id.OpenedAt != LogIndex.Zero;
    }

    /// <summary>Checks after a linearizable read, because this node may not know the cluster's identity or feature level yet.</summary>
    private async Task CheckAgainAndEnqueueAsync(
        Command command, PreparedCommand prepared, ReplyTarget target, Func<RequestOutcome<RaftResult>, Reply> createReply,
        CancellationToken cancellationToken)
    {
        var read = await machine.TryReadAsync(cancellationToken).ContinueInline();
        if (read is RequestOutcome<bool>.Unknown) target.Send(() => new() { Retry = $"{node.Id}: {node.DescribeDelay()}" });
        else if (read is not RequestOutcome<bool>.Applied) target.Send(() => machine.CreateFailure(read));
        else if (!IsOwn(command.Session)) target.Send(() => new() { SessionExpired = new() });
        else if (prepared.FindLevelProblem(node.State, node.MachineName) is { } reason)
            target.Reject(new(RejectionCause.UnsupportedFeatureLevel, reason));
        else Enqueue(command, prepared, target, createReply, cancellationToken);
        machine.Requests.ProcessQueue();
    }

    private void Enqueue(
        Command command, PreparedCommand prepared, ReplyTarget target, Func<RequestOutcome<RaftResult>, Reply> createReply,
        CancellationToken cancellationToken)
    {
        if (prepared.FeatureLevel > node.StateMachine.MaxFeatureLevel)
        {
            target.Send(() => new() { Retry = $"{node.Id} does not support the active feature level: upgrade it" });
            return;
        }

        var request = new RequestId(new(command.Session.Id), command.Sequence);
        var key = prepared.Key?.ForAttempt(node.State, node.KeyLimit, new(command.Key.KnownTime), new(command.Key.CallAge));
        var attempt = new RemoteCommand(request, target, createReply)
        {
            Deadline = machine.Requests.CreateDeadline(),
            CancellationToken = cancellationToken,
            Latency = node.Telemetry?.ProposalLatency?.Start(),
        };
        if (node.Telemetry is { MeasuresProposals: true } telemetry) _ = telemetry.MeasureProposalAttempt(attempt.ObserveAttempt);
        if (node.Shortages.TryEnd(attempt, prepared.IsEssential, prepared.Key, machine.Requests)) return;

        var fences = prepared.GetFences(node.State);
        var payload = new Payload.Command(request, command.FirstUnanswered, prepared.GetBytes(node.State)) { Key = key, Fences = fences };
        machine.Requests.Enqueue(attempt, payload);
    }

    /// <summary>Serves a client that could open no session because of a shortage.</summary>
    private void AnswerFromKey(
        CommandKey key, ReplyTarget target, Func<RequestOutcome<RaftResult>, Reply> createReply, CancellationToken cancellationToken)
    {
        var attempt = new RemoteCommand(request: default, target, createReply)
        {
            Deadline = machine.Requests.CreateDeadline(),
            CancellationToken = cancellationToken,
        };
        if (!node.Shortages.TryEnd(attempt, isEssential: true, key, machine.Requests))
            target.Send(() => new() { Retry = $"{node.Id} has room for a session: open one first" });
    }

    private Reply CreateReply(RequestOutcome<RaftResult> outcome, bool isExact)
    {
        if (!outcome.HasResult) return machine.CreateFailure(outcome);

        try
        {
            var serializer = node.StateMachine.ResultSerializer;
            var bytes = serializer.SerializeForFrame(outcome.GetResult(), machine.MaxFrameBytes);
            return machine.CreateValue(LogIndex.Zero, isExact ? bytes : UnsafeByteOperations.UnsafeWrap(serializer.ToPlain(bytes.Memory)));
        }
        catch (Exception failure)
        {
            return new() { ResultLost = $"{node.Id} cannot send it: {Handshake.SanitizeForLog(failure.Message)}" };
        }
    }
}
