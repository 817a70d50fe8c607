using System.Collections.Generic;
using System.Reactive.Subjects;
using System.Runtime.InteropServices;
using System.Threading;

namespace RxRaft;

/// <summary>Collects proposals and reads until they become one input each: one append, one message per follower, one write.</summary>
/// <remarks>Thread-safe. Copies small commands into shared blocks, and so creates <see cref="PackedCommands"/>.</remarks>
/// <param name="limits">Those of the node; null for the defaults.</param>
internal sealed class RequestQueue(Limits? limits = null)
{
    /// <summary>A reference to one command keeps its whole block in memory.</summary>
    private const int BlockSize = 32 << 10;
    private const int MaxPackedBytes = BlockSize / 8;

    private readonly Lock gate = new();
    private readonly ISubject<Input> inputs = Subject.Synchronize(new Subject<Input>());
    private readonly CommandThrottle throttle = new();
    private readonly int maxWaitingCommands = (limits ?? Limits.Default).MaxPendingProposals;
    private readonly List<Proposal> proposals = [];
    private readonly List<RequestId> reads = [];
    private readonly List<int> packedStarts = [];       // of the commands that follow the last proposal, all in one block
    private readonly List<IdempotencyKey> packedKeys = [];
    private (RequestId Request, bool HasKey)? nextPacked;
    private ArraySegment<byte> lastPacked;
    private byte[] block = [];
    private int blockLength;
    private volatile bool isEmpty = true;

    public IObservable<Input> Inputs => inputs;

    public bool IsEmpty => isEmpty;

    /// <summary>Counts the clients that have not continued yet, whether or not their requests are still in this queue.</summary>
    public SharedCounter WaitingClients { get; } = new();

    private int PackedEnd => lastPacked.Offset + lastPacked.Count;

    /// <summary>Copies a serialized command to memory that never changes. Only neighbours in that memory can be packed.</summary>
    public ReadOnlyMemory<byte> Store(ReadOnlySpan<byte> command)
    {
        if (command.Length <= MaxPackedBytes) lock (gate) return CopyToBlock(command);

        var large = GC.AllocateUninitializedArray<byte>(command.Length);
        command.CopyTo(large);
        return large;
    }

    /// <summary>Like <see cref="Store"/>, for bytes that never change. Only those that can be packed are copied.</summary>
    public ReadOnlyMemory<byte> Keep(ReadOnlyMemory<byte> command) => command.Length <= MaxPackedBytes ? Store(command.Span) : command;

    /// <summary>Numbers a new command, registers it as pending, and adds it. In one lock, to keep the numbers in order.</summary>
    /// <param name="command">A command with a session.</param>
    /// <param name="bytes">Its bytes, usually from <see cref="Store"/>.</param>
    /// <param name="key">Null if the command has none.</param>
    /// <param name="pending">Gets the command.</param>
    /// <param name="fences">Null if the command has none. Otherwise it is not packed.</param>
    /// <returns>False if an earlier attempt is still pending. Then nothing was added.</returns>
    public bool TryAdd(
        ClientCommand command, ReadOnlyMemory<byte> bytes, IdempotencyKey? key, PendingRequests pending, Fence[]? fences = null)
    {
        // Another thread may continue with the command as soon as it is pending.
        var session = command.Session!;
        RequestId request;
        lock (gate)
        {
            request = command.GetOrCreateRequest();
            if (!pending.TryAdd(command)) return false;

            if (throttle.TryAdmit(request.Session))
            {
                if (!TryPack(fences is null ? request : null, key, bytes)) proposals.Add(new(CreatePayload()));
                return true;
            }

            if (TryHold(CreatePayload(), command, pending)) return true;
        }

        AnswerBusy(request, pending);
        return true;

        Payload.Command CreatePayload() => new(request, session.FirstUnanswered, bytes) { Key = key, Fences = fences };
    }

    /// <summary>Adds a proposal whose attempt is already pending.</summary>
    public void Add(Payload payload, IPendingRequest attempt, PendingRequests pending)
    {
        var command = payload as Payload.Command;
        lock (gate)
        {
            if (command is null || throttle.TryAdmit(command.Request.Session))
            {
                AddAdmitted(payload);
                return;
            }

            if (TryHold(command, attempt, pending)) return;
        }

        AnswerBusy(command.Request, pending);
    }

    /// <summary>Adds a proposal that need not wait: it is no command, or the throttle has admitted it.</summary>
    public void AddAdmitted(Payload payload)
    {
        lock (gate)
        {
            var command = payload is Payload.Command { Fences: null } packable ? packable : null;
            if (!TryPack(command?.Request, command?.Key, command?.Bytes ?? default)) proposals.Add(new(payload));
        }
    }

    /// <summary>Emits the waiting commands for which a step has made room. Call it within that step.</summary>
    public void OnStep(Input input, NodeState state)
    {
        if (throttle.OnStep(input, state)) Flush();
    }

    public void AddRead(RequestId request)
    {
        lock (gate)
        {
            reads.Add(request);
            isEmpty = false;
        }
    }

    /// <summary>Emits the proposals, and then the reads. Holds the lock to keep their order, so the observer must only enqueue.</summary>
    public void Flush()
    {
        lock (gate)
        {
            while (throttle.TryTake(out var command)) AddAdmitted(command);
            EndPacked();
            var propose = proposals.Count > 0 ? new Input.Propose(proposals.ToArray().AsSeq()) : null;
            var read = reads.Count > 0 ? new Input.Read(reads.ToArray().AsSeq()) : null;
            proposals.Clear();
            reads.Clear();
            isEmpty = true;
            nextPacked = null;

            if (propose is not null) inputs.OnNext(propose);
            if (read is not null) inputs.OnNext(read);
        }
    }

    private bool TryHold(Payload.Command command, IPendingRequest attempt, PendingRequests pending)
    {
        isEmpty = false;        // a step may have made room just now, without seeing this command
        return throttle.TryHold(command, attempt, pending, maxWaitingCommands);
    }

    /// <remarks>Outside the lock, because in virtual time the caller continues at once.</remarks>
    private void AnswerBusy(RequestId request, PendingRequests pending) =>
        pending.Answer(request, (RequestOutcome)AdmissionControl.CreateBusyOutcome(nameof(Limits.MaxPendingProposals), maxWaitingCommands));

    /// <summary>Begins a proposal, and returns whether it is packed behind the previous one. If not, add it to the proposals.</summary>
    /// <param name="request">Null unless the proposal is a command without fences.</param>
    /// <param name="key">Null if it has none.</param>
    /// <param name="command">The serialized command.</param>
    private bool TryPack(RequestId? request, IdempotencyKey? key, ReadOnlyMemory<byte> command)
    {
        var isPacked = MemoryMarshal.TryGetArray(command, out var bytes) && bytes.Count <= MaxPackedBytes
            && request is not null && (request.Value, key.HasValue) == nextPacked
            && (packedStarts.Count == 0 || (bytes.Array == lastPacked.Array && bytes.Offset == PackedEnd));
        if (isPacked) AddPacked(bytes, key);
        else EndPacked();

        nextPacked = request is var (session, sequence) ? (new(session, sequence + 1), key.HasValue) : null;
        isEmpty = false;
        return isPacked;
    }

    private void AddPacked(ArraySegment<byte> bytes, IdempotencyKey? key)
    {
        if (key is not null) packedKeys.Add(key.Value);
        packedStarts.Add(bytes.Offset);
        lastPacked = bytes;
    }

    private void EndPacked()
    {
        if (packedStarts.Count == 0) return;

        proposals[^1] = proposals[^1] with { Packed = new(lastPacked.Array!, (int[])[.. packedStarts, PackedEnd], packedKeys.ToArray()) };
        packedStarts.Clear();
        packedKeys.Clear();
    }

    private ReadOnlyMemory<byte> CopyToBlock(ReadOnlySpan<byte> command)
    {
        if (command.Length > block.Length - blockLength)
        {
            block = GC.AllocateUninitializedArray<byte>(BlockSize);
            blockLength = 0;
        }

        command.CopyTo(block.AsSpan(blockLength));
        blockLength += command.Length;
        return new(block, blockLength - command.Length, command.Length);
    }
}
