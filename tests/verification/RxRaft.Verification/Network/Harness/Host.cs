using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>One run of a process at 10.0.0.NUMBER.</summary>
internal class Host
{
    /// <param name="owner">The node that its certificate names; 0 for a client.</param>
    public Host(World world, int number, int owner = 0)
    {
        (World, Number, Clock) = (world, number, new(world.Scheduler));
        Process = world.Sockets.StartProcess(Address.Address, Clock);
        Process.Tls = world.UsesTls ? new(new((ulong)owner)) : null;
        Process.OnConnecting = target =>
        {
            Attempts.Add((world.Now, target));
            if (world.IsTraced) world.Log($"{Process.Host} dials {target}");
        };
        foreach (var other in world.Hosts)
            PathTo(other).Latency = other.PathTo(this).Latency = TimeSpan.FromMilliseconds(world.Plan.Latency);
        world.Hosts.Add(this);
    }

    public World World { get; }

    public int Number { get; }

    public IPEndPoint Address => World.GetAddress(Number);

    public PausingScheduler Clock { get; }

    public SocketProcess Process { get; }

    public List<(double Time, IPEndPoint Target)> Attempts { get; } = [];

    public int SocketCount => Process.OpenSockets.Count();

    public NetworkPath PathTo(Host other) => World.Sockets.GetPath(Process.Host, other.Process.Host);

    public void SetCut(Host other, bool isCut) => PathTo(other).IsBlocked = other.PathTo(this).IsBlocked = isCut;

    public void Pause(double duration) => Clock.Pause(TimeSpan.FromMilliseconds(duration));

    /// <summary>Returns the oldest open socket that this host has dialed to another one.</summary>
    public SimulatedSocket SocketTo(Host other) => Process.OpenSockets.First(socket => socket.RemoteEndPoint.Equals(other.Address));

    /// <summary>Waits for further attempts to connect, whose delays must double from the shortest to the longest.</summary>
    public void CheckBackoff(double shortest, double longest)
    {
        for (var (delay, count) = (shortest, Attempts.Count); delay < 16 * longest; (delay, count) = (2 * delay, count + 1))
        {
            var limit = Math.Min(delay, longest);
            World.Await(() => Attempts.Count > count, limit / 2, limit + World.Plan.Connect, "Attempts back off");
        }

        var gaps = Attempts[^5..^1].Select((attempt, i) => Attempts[^(4 - i)].Time - attempt.Time).ToList();
        World.Check(gaps.Max() - gaps.Min() > 0.05, "Delays have jitter");
    }

    public virtual void Stop()
    {
    }

    protected void CheckDisposal(Task disposal)
    {
        World.Await(() => disposal.IsCompletedSuccessfully, 1, "Disposal ends at once");
        World.Check(SocketCount == 0, "No socket leaks");
        World.Await(() => Process.LoopCount == 0, 1, "No loop leaks");
        World.Check(World.Sockets.Listeners.Values.All(listener => listener.Process != Process), "Disposal closes the port");
        World.Check(Process.Tls is null or { IsDisposed: true }, "Disposal ends the watch of the certificates");
        World.Run(1);
        Process.Kill();
    }
}
