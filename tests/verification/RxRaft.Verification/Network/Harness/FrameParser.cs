using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>A frame on the wire, without its attachment.</summary>
internal sealed record WireFrame(double Time, Proto.Kind Kind, byte[] Message, int Length)
{
    public Request Request => field ??= Request.Parser.ParseFrom(Message);

    public Reply Reply => field ??= Reply.Parser.ParseFrom(Message);

    public Proto.Hello Hello => Proto.Hello.Parser.ParseFrom(Message);

    public Proto.Welcome Welcome => Proto.Welcome.Parser.ParseFrom(Message);
}

/// <summary>Cuts one direction of a connection into frames. Written from raft.proto, so it shares no defect with the transport.</summary>
internal sealed class FrameParser(World world, int tlsBytes, Action<WireFrame> onFrame)
{
    private const int HeaderBytes = 12;

    private int skipped = tlsBytes + Preface.Length, filled;
    private byte[] part = new byte[HeaderBytes];
    private byte[]? header;

    public static byte[] Preface => [.. "RxRaft\r\n"u8];

    public static byte[] Encode(Proto.Kind kind, params byte[] message) =>
        [.. BitConverter.GetBytes((long)message.Length), .. BitConverter.GetBytes((int)kind), .. message];

    public void Add(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty && world.Failure is null)
        {
            var ignored = Math.Min(skipped, bytes.Length);
            var taken = Math.Min(part.Length - filled, bytes.Length - ignored);
            bytes.Slice(ignored, taken).CopyTo(part.AsSpan(filled));
            bytes = bytes[(ignored + taken)..];
            (skipped, filled) = (skipped - ignored, filled + taken);
            while (filled == part.Length) EndPart();
        }
    }

    private void EndPart()
    {
        filled = 0;
        if (header is null)
        {
            var length = BitConverter.ToUInt32(part);
            world.Check(length <= 32 << 20, "The bytes are frames");
            (header, part) = (part, new byte[Math.Min(length, 32 << 20)]);
            return;
        }

        skipped = BitConverter.ToInt32(header, 4);
        var frame = new WireFrame(world.Now, (Proto.Kind)BitConverter.ToInt32(header, 8), part, HeaderBytes + part.Length + skipped);
        part = header;
        header = null;
        onFrame(frame);
    }
}
