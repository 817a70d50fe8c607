using System.Linq;
using System.Net;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>Selects the address for each attempt to connect to one peer: the one that worked last, then round-robin. Thread-safe.</summary>
internal sealed class AddressRotation(EndPoint first)
{
    private readonly Lock gate = new();
    private volatile EndPoint[] addresses = [first];
    private volatile EndPoint current = first;
    private int next;
    private bool hasStarted;

    /// <summary>The address of the latest connection, or the first one if that is no longer an address of the peer.</summary>
    public EndPoint Current => current;

    public bool HasAlternativeTo(EndPoint address) => addresses.Any(other => !other.Equals(address));

    /// <summary>Replaces the addresses by at least one, and returns whether they differ. A new one is tried next.</summary>
    public bool Replace(EndPoint[] replacement)
    {
        lock (gate)
        {
            if (addresses.SequenceEqual(replacement)) return false;

            // Without an attempt so far, all of them are new.
            if (hasStarted) next = Math.Max(0, System.Array.FindIndex(replacement, address => !addresses.Contains(address)));
            if (!hasStarted || !replacement.Contains(current)) current = replacement[0];
            addresses = replacement;
            return true;
        }
    }

    public EndPoint GetNext()
    {
        lock (gate)
        {
            var address = addresses[next];
            (next, hasStarted) = ((next + 1) % addresses.Length, true);
            return address;
        }
    }

    public void OnConnected(EndPoint address)
    {
        lock (gate) (current, next) = (address, Math.Max(0, System.Array.IndexOf(addresses, address)));
    }

    /// <summary>Tries all other addresses before this one.</summary>
    public void Skip(EndPoint address)
    {
        lock (gate) next = (System.Array.IndexOf(addresses, address) + 1) % addresses.Length;
    }
}
