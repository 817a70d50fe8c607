using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;

namespace RxRaft.Transport;

/// <summary>Opens connections to one host, as <see cref="Dialing"/> decides. Use it on its loop.</summary>
/// <typeparam name="T">A connection after its handshake.</typeparam>
internal sealed class Dialer<T> : IDisposable where T : class, IDisposable
{
    private readonly INetwork network;
    private readonly IEventLoop loop;
    private readonly ReducerRunner<Dialing, DialInput, DialEffect> dialing;
    private readonly Dictionary<SocketId, DialedSocket<T>> sockets = [];

    /// <summary>Creates a dialer, on any thread. It waits for <see cref="DialInput.Start"/>.</summary>
    public Dialer(INetwork network, IEventLoop loop, DialOptions settings, Seq<HostAddress> addresses)
    {
        (this.network, this.loop) = (network, loop);
        var pace = new RedialPace(settings with { SupportsIPv6 = network.SupportsIPv6 }, network.CreateRandomness());
        dialing = new(loop, new(new(addresses), pace), () => new DialInput.Tick(), Interpret);
    }

    /// <summary>Begins the handshake on a connected socket.</summary>
    public required Action<DialedSocket<T>> ShakeHands { get; init; }

    /// <inheritdoc cref="DialEffect.Deliver"/>
    public required Action<T> OnConnected { get; init; }

    /// <inheritdoc cref="DialEffect.ReportFailure"/>
    public required Action<DialEffect.ReportFailure> OnFailed { get; init; }

    /// <inheritdoc cref="DialEffect.ReportRefusal"/>
    public Action OnRefused { get; init; } = () => { };

    /// <summary>For any thread.</summary>
    public AddressRotation Addresses => dialing.State.Addresses;

    public void Step(DialInput input) => dialing.Step(input);

    /// <summary>Closes all sockets that it has not delivered.</summary>
    public void Dispose()
    {
        dialing.Dispose();
        foreach (var socket in sockets.Values) socket.Dispose();
        sockets.Clear();
    }

    private Action Interpret(DialEffect effect) => effect switch
    {
        DialEffect.Resolve(var name) => () => Resolve(name),
        DialEffect.Connect(var id) => () => Connect(id),
        DialEffect.ShakeHands(var id, var isTentative) => () => BeginHandshake(sockets[id], isTentative),
        DialEffect.Close(var id) => () => Take(id).Dispose(),
        DialEffect.Deliver(var id) => () => OnConnected(Take(id).Result!),
        DialEffect.ReportFailure failure => () => OnFailed(failure),
        DialEffect.ReportRefusal => () => OnRefused(),
    };

    private void Resolve(HostAddress name)
    {
        network.Resolve(
            (DnsEndPoint)name.ToEndPoint(), loop,
            onFound: hosts => Answer(hosts, new SocketException((int)SocketError.NoData)), onFailed: failure => Answer([], failure));

        void Answer(IPAddress[] hosts, Exception causeIfNone)
        {
            var all = hosts.Select(host => new IPEndPoint(host, name.Port).ToHostAddress());
            var ofFamily = all.Where(address => address.Family == name.Family).Distinct().ToArray();
            Step(new DialInput.Answered(new(name, ofFamily.AsSeq(), causeIfNone.Message)));
        }
    }

    private void Connect(SocketId id)
    {
        var dialed = sockets[id] = new(id, loop, Step);
        var target = (IPEndPoint)id.Target.ToEndPoint();
        dialed.Try(() => dialed.Socket = network.Connect(target, loop, () => Step(new DialInput.Accepted(id)), dialed.Fail));
    }

    private void BeginHandshake(DialedSocket<T> dialed, bool isTentative)
    {
        dialed.IsTentative = isTentative;
        dialed.Try(() => ShakeHands(dialed));
    }

    private DialedSocket<T> Take(SocketId id) => sockets.Remove(id, out var socket) ? socket : throw Unreachable.Case(id);
}
