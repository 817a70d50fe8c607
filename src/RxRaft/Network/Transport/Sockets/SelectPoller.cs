using System.Collections.Generic;
using System.Net;
using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>Waits with <c>Socket.Select</c>, which all systems have. Each wait takes time for all sockets of the loop.</summary>
internal sealed class SelectPoller : ISocketPoller
{
    /// <summary>Under a flood, the system may drop the datagram that should end a sleep.</summary>
    private static readonly TimeSpan MaxSleep = TimeSpan.FromSeconds(1);

    private readonly List<SocketWait> waits = [];
    private readonly List<Socket> readable = [], writable = [], failed = [];
    private readonly System.Collections.Generic.HashSet<Socket> selectedForReading = [];
    private readonly Queue<Action> ready = new();

    /// <summary>Sends datagrams to itself, because <c>Socket.Select</c> waits only for sockets.</summary>
    private readonly Socket wakeSocket;

    /// <exception cref="SocketException">There is no free socket.</exception>
    public SelectPoller()
    {
        var loopback = Socket.OSSupportsIPv4 ? IPAddress.Loopback : IPAddress.IPv6Loopback;
        wakeSocket = new(loopback.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        try
        {
            wakeSocket.Bind(new IPEndPoint(loopback, 0));
            wakeSocket.Connect(wakeSocket.LocalEndPoint!);      // it now accepts nothing from others
        }
        catch (SocketException)
        {
            wakeSocket.Dispose();
            throw;
        }
    }

    public void Add(PolledSocket socket, SelectMode mode, Action action) => waits.Add(new(socket, mode, action));

    public void Sleep(TimeSpan duration)
    {
        var hasSelected = TrySelect(Durations.Min(duration, MaxSleep));
        var kept = 0;
        for (var i = 0; i < waits.Count; i++)
        {
            if (waits[i].Owner.IsClosed || (hasSelected && IsReady(waits[i]))) ready.Enqueue(waits[i].Action);
            else waits[kept++] = waits[i];
        }

        waits.RemoveRange(kept, waits.Count - kept);
    }

    public void WakeAt(TimeSpan time) => wakeSocket.Send([0], SocketFlags.None, out _);

    public Action? TakeReadyWork() => ready.TryDequeue(out var action) ? action : null;

    public void Dispose() => wakeSocket.Dispose();

    /// <returns>False if another thread has just closed one of the sockets.</returns>
    private bool TrySelect(TimeSpan duration)
    {
        readable.Clear();
        writable.Clear();
        failed.Clear();
        readable.Add(wakeSocket);
        var hasWork = ready.Count > 0;
        foreach (var wait in waits)
        {
            if (wait.Owner.IsClosed) hasWork = true;
            else (wait.Mode == SelectMode.SelectRead ? readable : writable).Add(wait.Owner.Socket);
        }

        failed.AddRange(writable);      // Windows reports a failure to connect only there
        try
        {
            Socket.Select(readable, writable, failed, hasWork ? TimeSpan.Zero : duration);
            selectedForReading.Clear();
            foreach (var socket in readable) selectedForReading.Add(socket);
            if (selectedForReading.Contains(wakeSocket)) wakeSocket.Receive(stackalloc byte[1], SocketFlags.None, out _);
            return true;
        }
        catch (Exception failure) when (failure is ObjectDisposedException or SocketException)
        {
            return false;
        }
    }

    private bool IsReady(SocketWait wait) => wait.Mode == SelectMode.SelectRead
        ? selectedForReading.Contains(wait.Owner.Socket)
        : writable.Contains(wait.Owner.Socket) || failed.Contains(wait.Owner.Socket);

    private readonly record struct SocketWait(PolledSocket Owner, SelectMode Mode, Action Action);
}
