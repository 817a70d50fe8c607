using RxRaft.Transport;

namespace RxRaft.Testing;

/// <summary>Refuses a client or a transport that a simulated process makes by hand. It would connect to its real addresses.</summary>
internal static class RealSocketGuard
{
    [ThreadStatic] private static VirtualProcess? registering;

    /// <summary>Forbids them in all simulated processes, and in the registration of one, which runs as part of the test.</summary>
    public static void Forbid(VirtualProcess process, Action register)
    {
        SocketNetwork.CheckCaller = ThrowIfSimulated;
        registering = process;
        try
        {
            register();
        }
        finally
        {
            registering = null;
        }
    }

    private static void ThrowIfSimulated()
    {
        if ((registering ?? (CodeOrigin.Current as CodeOrigin.OfProcess)?.Process) is not { } process) return;

        throw new NotSupportedException($"{process.Name} is simulated, but a client or a transport that it makes by hand would open real "
            + "sockets: instead of Connect or Start, use AddRaftClient or AddRaft, and inject what they add");
    }
}
