using System.Collections.Immutable;
using System.Text.Json;
using Microsoft.Win32.SafeHandles;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>The least that a replicated store must do: pass commands over TLS, flush them, parse them, and send heartbeats.</summary>
/// <remarks>
/// One thread does each write from end to end. There are no elections, checksums, snapshots or history, and a slow follower or disk stops
/// everything. A command is a line of JSON. Heartbeats and answers are empty lines.
/// </remarks>
internal sealed class FloorServer(SafeFileHandle log, LineConnection[] followers)
{
    private const int LogBytes = 16 << 20;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock gate = new();
    private ImmutableDictionary<string, string> values = [];
    private long offset;

    public static void Start(IConfiguration settings)
    {
        var (certificates, id) = (new Certificates(settings["Tls"]!), settings["Id"]!);
        var followers = settings.GetSection("Followers").GetChildren()
            .Select(address => LineConnection.ConnectAsync(address.Value!, certificates.CreateClientOptions(id)).Result).ToArray();
        var server = new FloorServer(CreateLog(Path.Combine(settings["Data"]!, "log")), followers);
        LineConnection? source = null;
        LineConnection.RepeatUntilClosed(
            () => server.Serve(source ??= LineConnection.Accept(settings["Listen"]!, certificates.CreateServerOptions(id))));
        if (followers.Length > 0) LineConnection.RepeatUntilClosed(server.SendHeartbeat);
    }

    /// <summary>A flush is cheapest within a file that has all its blocks.</summary>
    private static SafeFileHandle CreateLog(string path)
    {
        var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
        var zeros = new byte[4096];
        for (var start = 0; start < LogBytes; start += zeros.Length) RandomAccess.Write(file, zeros, start);
        RandomAccess.FlushToDisk(file);
        return file;
    }

    private void Serve(LineConnection source)
    {
        var lines = source.ReadLines();
        Replicate(lines);
        source.Write([.. Enumerable.Repeat(LineConnection.End, lines.Count(LineConnection.End))]);
    }

    private void SendHeartbeat()
    {
        Libc.Wait(HeartbeatInterval);
        Replicate([LineConnection.End]);
    }

    private void Replicate(ReadOnlySpan<byte> lines)
    {
        lock (gate)
        {
            foreach (var follower in followers) follower.Write(lines);
            if (lines.Length > 1) Store(lines);
            foreach (var follower in followers)
                for (var missing = lines.Count(LineConnection.End); missing > 0;) missing -= follower.ReadLines().Length;
        }
    }

    private void Store(ReadOnlySpan<byte> lines)
    {
        if (offset + lines.Length > LogBytes) offset = 0;
        RandomAccess.Write(log, lines, offset);
        offset += lines.Length;
        if (Libc.FlushData(log) != 0) throw new InvalidOperationException("The log cannot be flushed");

        foreach (var line in lines[..^1].Split(LineConnection.End))
        {
            var put = JsonSerializer.Deserialize<Put>(lines[line])!;
            values = values.SetItem(put.Key, put.Value);
        }
    }
}
