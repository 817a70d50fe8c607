using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Threading.Tasks;
using Microsoft.AspNetCore.Connections;

namespace RxRaft.AspNetCore;

/// <summary>Keeps callers from using up the memory or the file descriptors of a voter. Thread-safe.</summary>
/// <remarks>
/// Kestrel's own limit refuses the new connection, which may be that of the liveness probe. This one closes the oldest connection of the
/// address that has the most.
/// </remarks>
internal sealed class ConnectionLimit(ConnectionDelegate next)
{
    private const int MaxConnections = 64;

    private readonly List<(ConnectionContext Connection, IPAddress? Address)> open = [];

    public async Task ServeAsync(ConnectionContext connection)
    {
        var entry = (connection, (connection.RemoteEndPoint as IPEndPoint)?.Address);
        Add(entry)?.Abort();
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            lock (open) open.Remove(entry);
        }
    }

    /// <returns>The connection that must make room; null if there is enough.</returns>
    private ConnectionContext? Add((ConnectionContext, IPAddress?) entry)
    {
        lock (open)
        {
            open.Add(entry);
            if (open.Count <= MaxConnections) return null;

            var oldest = open.GroupBy(one => one.Address).MaxBy(same => same.Count())!.First();
            open.Remove(oldest);
            return oldest.Connection;
        }
    }
}
