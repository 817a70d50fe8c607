using System.Collections.Generic;
using System.Threading;

namespace RxRaft.Samples.KeyValue;

/// <summary>Limits the memory of unread replies and half-sent requests, for all clients together. Thread-safe.</summary>
/// <remarks>
/// Above the limit, it disconnects the clients whose current request or reply is the oldest. Choosing the largest ones, as Redis does,
/// would let many stalled clients with medium requests keep out every large request.
/// </remarks>
/// <param name="maxBytes">The limit.</param>
internal sealed class ClientMemory(long maxBytes)
{
    /// <summary>A client with no more than this is not counted, so that ordinary requests need no lock and are always served.</summary>
    public const int UncountedBytes = 12 << 10;

    private readonly Lock gate = new();
    private readonly LinkedList<Account> accounts = [];                 // those with bytes, oldest first
    private long usedBytes, evictedClients;
    private long closingBytes;                                          // of evicted clients whose connections have not ended yet

    public long MaxBytes => maxBytes;

    public long UsedBytes => Interlocked.Read(ref usedBytes);

    /// <summary>Number of clients that were disconnected because of the limit.</summary>
    public long EvictedClients => Interlocked.Read(ref evictedClients);

    /// <summary>The memory of one client. Its methods must not be called concurrently.</summary>
    /// <param name="disconnect">Called at most once, on any thread.</param>
    public sealed class Account(ClientMemory memory, Action disconnect)
    {
        private readonly Action disconnect = disconnect;
        private LinkedListNode<Account>? position;
        private long heldBytes, evictedBytes;
        private bool isEvicted;

        /// <summary>
        /// Whether this client must wait before it receives much. An evicted connection frees its memory only when it runs again, and
        /// hundreds of new connections may be before it in the queue of the thread pool.
        /// </summary>
        public bool MustWait => Interlocked.Read(ref memory.closingBytes) > memory.MaxBytes / 8 && !Volatile.Read(ref isEvicted);

        /// <summary>Sets the bytes that this client occupies. This may disconnect other clients, or this one.</summary>
        public void Hold(long bytes)
        {
            if (bytes <= UncountedBytes)
            {
                Release();
                return;
            }

            Action? disconnectAll = null;
            lock (memory.gate)
            {
                if (isEvicted) return;

                position ??= memory.accounts.AddLast(this);
                var growth = bytes - heldBytes;
                while (!isEvicted && memory.usedBytes + growth > memory.MaxBytes)
                    disconnectAll += (bytes > memory.MaxBytes ? this : memory.accounts.First!.Value).Evict();
                if (!isEvicted) (memory.usedBytes, heldBytes) = (memory.usedBytes + growth, bytes);
            }

            disconnectAll?.Invoke();
        }

        /// <summary>Ends the current request or reply.</summary>
        public void Release()
        {
            if (position is null) return;

            lock (memory.gate)
            {
                if (position is not null) memory.accounts.Remove(position);
                (memory.usedBytes, heldBytes, position) = (memory.usedBytes - heldBytes, 0, null);
            }
        }

        /// <summary>Call it when the connection has ended.</summary>
        public void Close()
        {
            Release();
            lock (memory.gate) (memory.closingBytes, evictedBytes) = (memory.closingBytes - evictedBytes, 0);
        }

        private Action Evict()
        {
            (memory.closingBytes, evictedBytes) = (memory.closingBytes + heldBytes, heldBytes);
            Release();
            isEvicted = true;
            memory.evictedClients++;
            return disconnect;
        }
    }
}
