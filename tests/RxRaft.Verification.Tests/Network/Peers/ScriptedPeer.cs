using System.Collections.Generic;

namespace RxRaft.Verification.Network;

/// <summary>Welcomes the connections of a transport, and answers each frame with a Pong.</summary>
internal sealed class ScriptedPeer : Host
{
    public ScriptedPeer(World world, int number) : base(world, number) => Line.Listen(this, line => line.OnFrame = frame =>
    {
        if (frame.Kind == Proto.Kind.Hello)
        {
            Lines.Add(line);
            if (Closes) line.Socket.Dispose();
            else if (Welcome is not null) line.SendFirst(Proto.Kind.Welcome, Welcome);
        }
        else if (!IsMute) line.Send(Proto.Kind.Pong);
    });

    /// <summary>Those on which a Hello has arrived.</summary>
    public List<Line> Lines { get; } = [];

    /// <summary>Null lets handshakes stall.</summary>
    public Proto.Welcome? Welcome { get; set; } = new() { Version = 3 };

    /// <summary>Whether it closes new connections after their Hello.</summary>
    public bool Closes { get; set; }

    /// <summary>Whether it sends no Pongs.</summary>
    public bool IsMute { get; set; }
}
