using System.Collections.Generic;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>The pace of the attempts to connect to a peer that does not keep them.</summary>
public sealed class RedialingTests
{
    [Fact]
    public void Rejected_attempts_back_off_and_are_reported_once() => Script.Play(world =>
    {
        world.HasBadInput = true;
        Try(10, Cause.WrongCluster, line => line.SendFirst(Proto.Kind.Rejection, new Proto.Rejection { Reason = 3 }));
        Try(12, Cause.Other, line => line.SendFirst(Proto.Kind.Rejection, new Proto.Rejection { Reason = 99 }));
        Try(14, Cause.NoCommonVersion, line => line.SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 4 }));
        Try(16, Cause.NotRaft, line => line.Send([22]));
        Try(18, None, line => line.Socket.Dispose());

        void Try(int id, Option<Cause> cause, Action<Line> answer)
        {
            var (a, other) = (new Peer(world, id, [id + 1]), new Host(world, id + 1));
            Line.Listen(other, line => line.OnFrame = _ => answer(line));
            world.Await(() => a.Attempts.Count == 1, 1, "A peer is dialed at once");
            a.CheckBackoff(world.Plan.MinDelay, world.Plan.MaxDelay);
            var failures = a.Attempts.Count - 1;
            world.Check(a.Events is [TransportEvent.ConnectFailed only] && only.Reason.IsSameAs(cause), "A failure is reported once");
            world.Check(a.Events is [TransportEvent.ConnectFailed end] && end.Detail.Split(' ')[0] == "RxRaft", "A failure names its step");
            world.Check(a.Transport.Counters.FailedConnectionAttempts == failures && a.SocketCount == 1, "Failed attempts are counted");
            world.Check(a.ForeignHints == (cause.Is(Cause.WrongCluster) ? failures : 0), "Only another cluster is foreign");
            world.Run(60);
            Line.Greet(other, a);
            world.Await(
                () => a.Attempts.Count > failures + 2, 2 * world.Plan.Connect + world.Plan.MinDelay, "A live peer ends the backoff");
            a.Stop();
        }
    });

    [Fact]
    public void Connections_that_end_at_once_back_off_until_one_lasts() => Script.Play(world =>
    {
        var (a, plan, lines) = (new Peer(world, 1, [2]), world.Plan, new List<Line>());
        var (welcomes, keeps) = (true, false);
        Line.Listen(new(world, 2), line => line.OnFrame = frame =>
        {
            if (frame.Kind == Proto.Kind.Hello && welcomes)
                lines.Add(line.SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 3 }));
            else if (keeps) line.Send(Proto.Kind.Pong);
            else line.Socket.Dispose();
        });
        world.Run(8 * plan.MaxDelay);
        world.CheckRange(a.Attempts.Count, 10, 30, "Connections that end at once back off");
        keeps = true;
        world.Run(3 * plan.MaxDelay + 200);
        (keeps, var count) = (false, a.Attempts.Count);
        lines[^1].Socket.Dispose();
        world.Await(() => a.Attempts.Count > count + 1, plan.MinDelay / 2, plan.MinDelay + plan.Connect, "A lasting link ends the backoff");
        keeps = true;
        world.Run(plan.MaxDelay + 200);
        (welcomes, keeps, count) = (false, false, a.Attempts.Count);
        lines[^1].Socket.Dispose();
        world.Await(() => a.Attempts.Count == count + 3, 5 * plan.RoundTrip, "A dying process is tried twice more at once");
        world.Await(() => a.Attempts.Count == count + 4, plan.KeepAlive - 1, plan.KeepAlive + 1, "Further attempts wait for the interval");
    });

    [Fact]
    public void Links_recover_after_a_process_has_run_out_of_resources() => Script.Play(world =>
    {
        var (a, b, plan) = (new Peer(world, 1, [2]), new Peer(world, 2, [1]), world.Plan);
        a.Process.IsExhausted = true;
        world.Run(800);
        world.CheckRange(a.CountEvents<TransportEvent.OperationFailed>() - 800 / plan.MinDelay, -1, 1, "A failed accept backs off");
        world.CheckRange(a.Attempts.Count - 800 / plan.KeepAlive, -1, 1, "An unreachable peer is dialed in each interval");
        world.Check(b.Attempts.Count == 1, "A first handshake, which is not tentative, runs alone");
        a.Process.IsExhausted = false;
        world.Await(() => a.Reaches(b) && b.Reaches(a), plan.MinDelay + 2 * plan.Connect, "Links recover after an exhaustion");
        var late = Line.Greet(new(world, 2), a, hello => hello.IsTentative = true);
        world.Await(() => late.IsWelcomed, plan.Connect, "A peer is welcomed");
        a.Process.IsExhausted = true;
        late.Send(Proto.Kind.Ping);
        world.Await(() => late.HasEnded, plan.RoundTrip, "A connection without a thread is closed");
        b.CheckDelivery(a, plan.RoundTrip);
    });
}
