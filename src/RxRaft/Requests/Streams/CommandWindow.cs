using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>The commands of a stream that have no result yet, in their order, and their attempts. One thread at a time.</summary>
/// <remarks>
/// A sliding window with go-back-N, as in TCP. The session drops every command after a gap, so a retry of the oldest command repeats all
/// later ones. It does so with a slow start, because otherwise a busy leader would get the whole window again for each free slot.
/// </remarks>
/// <param name="channel">Makes the attempts.</param>
/// <param name="measure">Called before each attempt.</param>
internal sealed class CommandWindow<TState>(ICommandChannel<TState> channel, Action<StreamCommand>? measure)
    : IDisposable
{
    /// <summary>The limit for the size of all commands. The last one may exceed it.</summary>
    private const int MaxBytes = 4 << 20;

    private readonly Queue<StreamCommand> sent = [];
    private Queue<StreamCommand> unsent = [];      // they follow the sent ones
    private CancellationTokenSource attempts = new();
    private int limit = channel.WindowSize;
    private long bytes;

    public bool IsEmpty => sent.Count + unsent.Count == 0;

    public bool HasRoom => sent.Count + unsent.Count < limit && bytes < MaxBytes;

    /// <summary>Whether <see cref="Send"/> has something to do.</summary>
    public bool CanSend => unsent.Count > 0 && sent.Count < limit;

    public void Add(StreamCommand command)
    {
        unsent.Enqueue(command);
        bytes += command.Prepared.Bytes.Length;
    }

    /// <summary>Starts an attempt of the first command that has none.</summary>
    /// <param name="session">An ordered session.</param>
    public void Send(ClientSession session)
    {
        var command = unsent.Dequeue();
        command.Session = session;
        command.Deadline = channel.Requests.CreateDeadline();
        command.CancellationToken = attempts.Token;
        command.GetOrCreateRequest();       // here, because the channel may delay an attempt, and the next one would get this number
        command.BeginAttempt();
        sent.Enqueue(command);
        measure?.Invoke(command);
        channel.Send(command);
    }

    /// <summary>Gets the oldest command's outcome, if it has one. Then call <see cref="RemoveOldest"/> or <see cref="GoBack"/>.</summary>
    /// <exception cref="Exception">The exception with which its attempt has ended.</exception>
    public bool TryGetOutcome([NotNullWhen(true)] out RequestOutcome<RaftResult>? outcome)
    {
        var hasEnded = sent.TryPeek(out var oldest) && oldest.HasEnded;
        outcome = hasEnded ? oldest!.GetOutcome() : null;
        return hasEnded;
    }

    /// <summary>Removes the oldest command, because it was applied.</summary>
    public void RemoveOldest()
    {
        var command = sent.Dequeue();
        command.LeaveSession();
        bytes -= command.Prepared.Bytes.Length;
        limit = Math.Min(limit + 1, channel.WindowSize);
    }

    /// <summary>Gives up all attempts, because the oldest command's attempt did not succeed. The commands wait to be sent again.</summary>
    public void GoBack()
    {
        unsent = new(sent.Select(command => command.CreateRetry()).Concat(unsent));
        sent.Clear();
        limit = 1;
        Dispose();
        attempts = new();
    }

    /// <summary>Counts the commands that may have been applied. A command is applied only if all before it are.</summary>
    public int CountUncertain() => sent.Concat(unsent).TakeWhile(command => command.MayBeApplied).Count();

    /// <summary>Lets the commands get numbers in another session. Call it only if none is sent, and none is uncertain.</summary>
    public void LeaveSession()
    {
        foreach (var command in unsent) command.LeaveSession();
    }

    /// <summary>Stops waiting for the attempts.</summary>
    public void Dispose()
    {
        attempts.Cancel();
        attempts.Dispose();
    }
}
