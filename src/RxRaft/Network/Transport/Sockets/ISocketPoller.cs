using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>Lets an <see cref="EventLoop"/> wait for sockets. Only <see cref="ISleeper.WakeAt"/> is for other threads.</summary>
internal interface ISocketPoller : ISleeper
{
    /// <summary>Runs an action once, when the socket is ready or closed.</summary>
    void Add(PolledSocket socket, SelectMode mode, Action action);

    /// <summary>Called after a socket was closed for which this loop has waited.</summary>
    void OnClosed(PolledSocket socket) { }
}
