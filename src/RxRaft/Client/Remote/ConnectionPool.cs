using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;

namespace RxRaft;

/// <summary>The connections of a client, as <see cref="ClientRoute"/> decides. All of them run on one loop.</summary>
/// <remarks>Any thread may read its properties, and dispose of it.</remarks>
internal sealed class ConnectionPool : IAsyncDisposable
{
    private readonly RaftClientOptions options;
    private readonly Proto.Hello hello;
    private readonly ITls? tls;
    private readonly ReducerRunner<ClientRoute, RouteInput, RouteEffect> routing;
    private readonly Dictionary<long, NodeLink> links = [];
    private readonly Subject<Action> reports = new();
    private readonly CancellationTokenSource disposed = new();
    private CancellationTokenSource replaced = new();

    public ConnectionPool(RaftClientOptions options, ClientVersion version)
    {
        this.options = options;
        Observers = new(options);
        hello = NodeLink.CreateHello(options.ClusterName, version);
        hello.ClientSecret = ByteString.CopyFrom(options.Network.CreateSecret());
        Ids = new(hello.ClientSecret.Memory);
        reports.DeliverOn(options.Network.Workers).Subscribe(RunAndIgnoreFailure);      // a logger may block
        Loop = options.Network.StartSharedLoop($"raft client of {options.Cluster}", Halt);
        try
        {
            tls = options.Network.StartTls(options.TlsSetup with { Report = OnCertificateEvent, SetAlarm = SetAlarm });
        }
        catch (Exception)
        {
            Loop.Dispose();
            throw;
        }

        Route = new(Connection: null, Leader: 0, Loop.Time, replaced.Token);
        routing = new(Loop, new(ProbeInterval: options.SilenceTimeout / 2), () => new RouteInput.Tick(), Interpret);
        routing.States.Select(route => route.HasConfirmedLeader).DistinctUntilChanged().Subscribe(SetSpare);

        routing.States.Skip(1).Subscribe(Observers.OnRouteChanged);     // the first state has no addresses
        var start = new RouteInput.Start(options.Addresses.ToArray().AsSeq());
        Loop.Schedule(() => routing.Step(start));
    }

    public IEventLoop Loop { get; }

    /// <inheritdoc cref="IRequestChannel.Closed"/>
    public CancellationToken Closed => disposed.Token;

    public ClientObservers Observers { get; }

    public ClientIds Ids { get; }

    public Route Route { get; private set; }

    public ClientRoute State => routing.State;

    /// <inheritdoc cref="ReducerRunner{TState, TInput, TEffect}.States"/>
    public IObservable<ClientRoute> States => routing.States;

    /// <summary>Returns the connection of an open link. Call it on the loop.</summary>
    public NodeConnection GetConnection(long link) => links[link].Connection!;

    public ValueTask DisposeAsync()
    {
        disposed.Cancel();
        Loop.Schedule(Close);
        return new(Loop.Completion);
    }

    private static void RunAndIgnoreFailure(Action report)
    {
        try
        {
            report();
        }
        catch (Exception)
        {
            // A logger that fails must not end the later reports.
        }
    }

    private Action Interpret(RouteEffect effect) => effect switch
    {
        RouteEffect.AddLink(var id, var address) => () => AddLink(id, address),
        RouteEffect.RemoveLink(var id) => () => RemoveLink(id),
        RouteEffect.Reconnect(var id) => () => links[id].Reconnect(),
        RouteEffect.Switch(var best) => () => Switch(best.Case as OpenLink),
        RouteEffect.Report(var address, var problem) =>
            () => Report(options.OnConnectionChanged, new() { Address = address, Problem = problem.Case as string }),
    };

    private void AddLink(long id, string address)
    {
        links[id] = new(
            options, Loop, address, dialed => OutboundHandshake.Begin(dialed, hello, tls),
            condition => routing.Step(new RouteInput.LinkChanged(id, condition)), () => State.GetUrgency(id));
        links[id].SetSpare(State.HasConfirmedLeader);
    }

    private void SetSpare(bool isSpare)
    {
        foreach (var link in links.Values) link.SetSpare(isSpare);
    }

    private void RemoveLink(long id)
    {
        links[id].Dispose();
        links.Remove(id);
    }

    private void Switch(OpenLink? best)
    {
        var (previous, previousEnd) = (Route, replaced);
        replaced = new();
        Route = best is null
            ? new(Connection: null, Leader: 0, Loop.Time, replaced.Token)
            : new(GetConnection(best.Id), best.Status.Leader, Loop.Time, replaced.Token);
        previousEnd.Cancel();
        previous.Connection?.EndOverdueRequests();
    }

    /// <summary>Ends the client, because a defect has left its connections in an unknown state.</summary>
    private void Halt(Exception defect)
    {
        Console.Error.WriteLine($"The client of {options.Cluster} has ended because of a defect in RxRaft. Please report it: {defect}");
        disposed.Cancel();
        Loop.Schedule(Close);
    }

    private void Close()
    {
        Loop.Dispose();
        routing.Dispose();
        foreach (var link in links.Values) link.Dispose();
        tls?.Dispose();
        Switch(best: null);
        Observers.End();
    }

    private void SetAlarm(AlarmKind kind, Option<string> message) => Loop.Schedule(() => Observers.SetAlarm(kind, message));

    private void OnCertificateEvent(TransportEvent raised)
    {
        if (raised is TransportEvent.CertificateProblem problem) Loop.Schedule(() => Report(options.OnCertificateProblem, problem.Detail));
    }

    private void Report<T>(Action<T>? observer, T value)
    {
        if (observer is not null) reports.OnNext(() => observer(value));
    }
}
