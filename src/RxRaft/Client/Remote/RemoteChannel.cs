using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Carries the attempts of a remote client's commands to the best node.</summary>
internal sealed class RemoteChannel<TState>(RequestSender sender, IStateMachine<TState> stateMachine)
    : ICommandChannel<TState>
{
    private readonly Func<Reply, RaftResult> decodeResult = reply => stateMachine.ResultSerializer.ReadAnswer(reply.Value.Value_.Memory);

    public IRequestChannel Requests => sender;

    /// <remarks>As many as one connection carries at a time.</remarks>
    public int WindowSize => Credits.Window;

    public MonotonicTime CoarseTime => Now;

    public bool UsesFences { get; } = !stateMachine.GrantsLeases;

    public bool AdmitsEssentialCallers => false;

    private MonotonicTime Now => sender.Pool.Loop.Time;

    /// <remarks>The node that receives the command checks whether its feature level is active.</remarks>
    public PreparedCommand Prepare(ICommand<TState> command, CommandKey? idempotencyKey, bool isCallerEssential)
    {
        var bytes = stateMachine.CommandSerializer.ToByteString(command, nameof(command));
        var prepared = PreparedCommand.FromBytes(stateMachine, command, bytes.Memory).AddPlainForm(stateMachine.CommandSerializer);
        return idempotencyKey is null ? prepared : prepared with { Key = idempotencyKey with { CallStart = Now } };
    }

    public Task<RequestOutcome<ClientSession>> OpenSession(bool isOrdered, Deadline deadline, CancellationToken cancellationToken)
    {
        var caller = new AwaitedRequest<ClientSession>(request: default) { Deadline = deadline, CancellationToken = cancellationToken };
        sender.Send(new() { OpenSession = new() { IsOrdered = isOrdered } }, DecodeSession, caller);
        return caller.Task;
    }

    public Task<RequestOutcome<StreamProgress>> ClaimStream(
        Payload.ClaimStream claim, ulong clusterIdentity, Deadline deadline, CancellationToken cancellationToken)
    {
        var caller = new AwaitedRequest<StreamProgress>(request: default) { Deadline = deadline, CancellationToken = cancellationToken };
        var message = new Claim
        {
            Name = claim.Name,
            Session = new() { ClusterIdentity = clusterIdentity, Id = claim.Session.Value },
            Previous = claim.Previous.Value,
            Forgets = claim.Forgets,
        };
        sender.Send(new() { ClaimStream = message }, static reply => new StreamProgress(reply.AppliedCount, reply.LastCommand), caller);
        return caller.Task;
    }

    public void Send(ClientCommand command)
    {
        var (bytes, plain) = (UnsafeByteOperations.UnsafeWrap(command.Prepared.Bytes), command.Prepared.Level1Bytes);
        var message = new Command
        {
            Command_ = plain is null ? bytes : UnsafeByteOperations.UnsafeWrap(plain),
            ExactCommand = plain is null ? ByteString.Empty : bytes,
            FeatureLevel = command.Prepared.FeatureLevel,
            Key = command.Prepared.Key is { } key ? Encode(key) : null,
        };
        if (command.Session is { } session)
        {
            message.Session = new() { ClusterIdentity = session.ClusterIdentity, Id = session.Id.Value };
            (message.Sequence, message.FirstUnanswered) = (command.GetOrCreateRequest().Sequence, session.FirstUnanswered);
            if (command.Prepared.Leases is { } leases) AddFences(message, leases, new(session.ClusterIdentity));
        }

        sender.Send(new() { Command = message }, decodeResult, command);
    }

    /// <remarks>The session decides the cluster: in any other one, the command has no effect.</remarks>
    private static void AddFences(Command message, HeldLease[] leases, ClusterIdentity cluster)
    {
        foreach (var (machine, resource, token) in HeldLease.GetFences(leases, cluster) ?? [])
            message.Leases.Add(new LeaseCondition { Machine = machine, Resource = resource, Token = token });
    }

    private Key Encode(CommandKey key)
    {
        var knownTime = sender.Route.Connection?.ElapsedTicks ?? 0;
        return new()
        {
            Text = key.Text,
            KnownTime = knownTime,
            CallAge = (Now - key.CallStart).Ticks,
            StartedAt = key.StartedAt,
            Fingerprint = key.Fingerprint,
        };
    }

    private ClientSession DecodeSession(Reply reply) =>
        new(new(reply.Session.Id), TimeSpan.FromMilliseconds(reply.Session.LifetimeMs), CoarseTime)
        {
            ClusterIdentity = reply.Session.ClusterIdentity,
        };
}
