using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;

namespace RxRaft.Verification.Workers;

/// <summary>Adds the datagrams of all replicas to a record. They share one socket, so they arrive in the order of the work.</summary>
internal sealed class RecordServer : IDisposable
{
    private readonly UdpClient socket = new(new IPEndPoint(IPAddress.Loopback, port: 0));
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private volatile WorkRecord record = WorkRecord.Empty;

    public RecordServer() => new Thread(Receive) { IsBackground = true }.Start();

    public EndPoint Address => socket.Client.LocalEndPoint!;

    public TimeSpan Now => clock.Elapsed;

    public WorkRecord Record => record;

    public void Dispose() => socket.Dispose();

    private void Receive()
    {
        try
        {
            IPEndPoint? sender = null;
            while (Encoding.UTF8.GetString(socket.Receive(ref sender)).Split(' ') is [var process, var service])
                record = record.Add(int.Parse(process, CultureInfo.InvariantCulture), service, Now);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The round is over.
        }
    }
}
