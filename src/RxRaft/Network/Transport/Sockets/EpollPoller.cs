using System.Collections.Generic;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace RxRaft.Transport;

/// <summary>Waits with epoll(7) of Linux, where idle sockets cost nothing. So one thread can serve any number of clients.</summary>
/// <remarks>A socket stays registered after its wait, because another usually follows. An event without a wait ends that.</remarks>
internal sealed class EpollPoller : ISocketPoller
{
    private const uint Readable = 0x1, Writable = 0x4, Ended = 0x8 | 0x10;      // EPOLLIN, EPOLLOUT, EPOLLERR and EPOLLHUP
    private const int CloseOnExec = 0x80000, NonBlocking = 0x800;
    private const int MaxEvents = 64;
    private const long WakeId = 0;

    /// <summary>An epoll_event has 4 bytes of flags, and ends with 8 bytes for the id. Only x86 has no padding between them.</summary>
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 12 : 16;

    private readonly Dictionary<long, Registration> registrations = [];
    private readonly Queue<Action> ready = new();
    private readonly byte[] events = new byte[MaxEvents * EventBytes];
    private readonly SafeFileHandle epoll, wakeCounter;

    /// <exception cref="SocketException">There is no free handle.</exception>
    public EpollPoller()
    {
        epoll = new(Check(Create(CloseOnExec)), ownsHandle: true);
        try
        {
            wakeCounter = new(Check(CreateCounter(0, CloseOnExec | NonBlocking)), ownsHandle: true);
            Control(Operation.Add, wakeCounter, Readable, WakeId);
        }
        catch (SocketException)
        {
            Dispose();
            throw;
        }
    }

    private enum Operation { Add = 1, Delete = 2, Modify = 3 }

    public void Add(PolledSocket socket, SelectMode mode, Action action)
    {
        if (!registrations.TryGetValue(socket.Id, out var registration)) registrations.Add(socket.Id, registration = new(socket));

        if (mode == SelectMode.SelectRead) registration.OnReadable += action;
        else registration.OnWritable += action;

        if (socket.IsClosed) OnClosed(socket);
        else if ((registration.Awaited & ~registration.Registered) != 0) Update(registration);
    }

    public void OnClosed(PolledSocket socket)
    {
        if (!registrations.TryGetValue(socket.Id, out var registration)) return;

        EndWaits(registration, Ended);
        Update(registration);
    }

    public void Sleep(TimeSpan duration)
    {
        // After a signal the count is -1.
        var count = Wait(epoll, events, MaxEvents, ready.Count > 0 ? 0 : (int)duration.TotalMilliseconds);
        for (var i = 0; i < count; i++)
        {
            var bytes = events.AsSpan(i * EventBytes, EventBytes);
            OnEvent(MemoryMarshal.Read<long>(bytes[^sizeof(long)..]), MemoryMarshal.Read<uint>(bytes));
        }
    }

    public void WakeAt(TimeSpan time) => _ = AddToCounter(wakeCounter, 1);

    public Action? TakeReadyWork() => ready.TryDequeue(out var action) ? action : null;

    public void Dispose()
    {
        epoll.Dispose();
        wakeCounter?.Dispose();
    }

    private void OnEvent(long id, uint flags)
    {
        if (id == WakeId) _ = ResetCounter(wakeCounter, out _);
        else if (registrations.TryGetValue(id, out var registration) && !EndWaits(registration, flags)) Update(registration);
    }

    /// <returns>Whether any of these events was awaited.</returns>
    private bool EndWaits(Registration registration, uint flags)
    {
        var countBefore = ready.Count;
        if ((flags & (Readable | Ended)) != 0 && registration.OnReadable is { } onReadable)
        {
            ready.Enqueue(onReadable);
            registration.OnReadable = null;
        }

        if ((flags & (Writable | Ended)) != 0 && registration.OnWritable is { } onWritable)
        {
            ready.Enqueue(onWritable);
            registration.OnWritable = null;
        }

        return ready.Count > countBefore;
    }

    /// <summary>Registers exactly the awaited events.</summary>
    private void Update(Registration registration)
    {
        var (socket, awaited) = (registration.Socket, registration.Awaited);
        if (awaited == 0) registrations.Remove(socket.Id);
        if (awaited == registration.Registered) return;

        var operation = awaited == 0 ? Operation.Delete : registration.Registered == 0 ? Operation.Add : Operation.Modify;
        try
        {
            Control(operation, socket.Socket.SafeHandle, awaited, socket.Id);
            registration.Registered = awaited;
        }
        catch (ObjectDisposedException)
        {
            // The system forgets a closed socket by itself.
            EndWaits(registration, Ended);
            registrations.Remove(socket.Id);
        }
    }

    private void Control(Operation operation, SafeHandle target, uint flags, long id)
    {
        var bytes = new byte[EventBytes];
        MemoryMarshal.Write(bytes, flags);
        MemoryMarshal.Write(bytes.AsSpan(^sizeof(long)), id);
        Check(Control(epoll, operation, target, bytes));
    }

    /// <remarks>Without arguments, the exception describes the last error of the system.</remarks>
    private static int Check(int result) => result >= 0 ? result : throw new SocketException();

    [DllImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static extern int Create(int flags);

    [DllImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static extern int Control(SafeFileHandle epoll, Operation operation, SafeHandle target, byte[] epollEvent);

    [DllImport("libc", EntryPoint = "epoll_wait")]
    private static extern int Wait(SafeFileHandle epoll, [Out] byte[] events, int maxEvents, int milliseconds);

    [DllImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static extern int CreateCounter(uint value, int flags);

    [DllImport("libc", EntryPoint = "eventfd_write")]
    private static extern int AddToCounter(SafeFileHandle counter, ulong value);

    [DllImport("libc", EntryPoint = "eventfd_read")]
    private static extern int ResetCounter(SafeFileHandle counter, out ulong value);

    private sealed class Registration(PolledSocket socket)
    {
        public PolledSocket Socket => socket;

        public Action? OnReadable { get; set; }

        public Action? OnWritable { get; set; }

        /// <summary>The events that the system reports.</summary>
        public uint Registered { get; set; }

        public uint Awaited => (OnReadable is null ? 0 : Readable) | (OnWritable is null ? 0 : Writable);
    }
}
