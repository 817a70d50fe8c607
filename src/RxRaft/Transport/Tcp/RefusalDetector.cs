using System.Threading;

namespace RxRaft.Transport;

/// <summary>Decides when to report one peer in <see cref="ITransport.RefusedConnections"/>. Thread-safe.</summary>
/// <remarks>
/// The connection to the peer must have ended, and a new one must have been refused. The connection from the peer must have been read
/// to its end, too: a message from it would void the report.
/// </remarks>
/// <param name="report">Called once for each loss of the peer, without a lock.</param>
internal sealed class RefusalDetector(Action report)
{
    private readonly Lock gate = new();
    private Outbound outbound;
    private bool hasInbound;

    private enum Outbound { NotLost, Lost, Refused, Reported }

    public void OnOutboundOpened()
    {
        lock (gate) outbound = Outbound.NotLost;
    }

    public void OnOutboundEnded()
    {
        lock (gate) outbound = Outbound.Lost;
    }

    /// <summary>Forgets earlier refusals, because the peer is running.</summary>
    public void OnInboundOpened()
    {
        lock (gate) (hasInbound, outbound) = (true, outbound == Outbound.NotLost ? outbound : Outbound.Lost);
    }

    /// <summary>Call <see cref="ReportIfDue"/> afterwards, when no lock is held.</summary>
    public void OnInboundEnded()
    {
        lock (gate) hasInbound = false;
    }

    public void OnRefused()
    {
        lock (gate)
            if (outbound == Outbound.Lost) outbound = Outbound.Refused;
        ReportIfDue();
    }

    public void ReportIfDue()
    {
        lock (gate)
        {
            if (outbound != Outbound.Refused || hasInbound) return;

            outbound = Outbound.Reported;
        }

        report();
    }
}
