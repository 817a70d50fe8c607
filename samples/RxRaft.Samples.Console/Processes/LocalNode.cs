using System.Diagnostics;
using System.Linq;
using System.Net;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>The node of this process, with its transport, its storage and its journal.</summary>
internal sealed class LocalNode : IAsyncDisposable
{
    private const int MaxReplayedEvents = 100;          // for observers that subscribe late

    private readonly FileStorage storage;
    private readonly TcpTransport transport;
    private readonly Journal? journal;
    private readonly RaftNode node;
    private readonly Stopwatch stopwatch = Stopwatch.StartNew();
    private readonly ISubject<EventLine> events = Subject.Synchronize(new ReplaySubject<EventLine>(MaxReplayedEvents));
    private readonly CompositeDisposable subscriptions = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly Seq<EventLine> firstEvents;
    private LatestStep? latestStep;
    private Map<Ascending<NodeId>, NodeId, PeerConnection> connections = NodeMap.Empty<PeerConnection>();

    private sealed record LatestStep(NodeState State, TimeSpan At);

    private LocalNode(NodeOptions options, FileStorage storage, TcpTransport transport, Journal? journal)
    {
        (Options, this.storage, this.transport, this.journal) = (options, storage, transport, journal);
        subscriptions.Add(transport.Events.Subscribe(Handle));
        if (journal is not null)
            subscriptions.Add(journal.Problems.Subscribe(problem => Report($"Journal: {problem}", Severity.Failure)));
        node = options.Join
            ? RaftNode.Join(new()
            {
                Id = options.Self,
                Transport = transport,
                Storage = storage,
                Protocol = options.Settings,
                Journal = journal,
            }, new Counter())
            : RaftNode.Start(new()
            {
                Id = options.Self,
                InitialConfiguration = ClusterConfiguration.OfNodes(toSeq(options.Cluster.Keys)),
                IsDataDisposable = true,        // the counter is only for experiments
                Transport = transport,
                Storage = storage,
                Protocol = options.Settings,
                Journal = journal,
            }, new Counter());
        subscriptions.Add(node.ObserveTransitions().Subscribe(Handle, _ => { }));    // immediately: the node replays only one step
        latestStep ??= new(node.GetState(), stopwatch.Elapsed);
        firstEvents = NodeEvents.Started(
            TimeSpan.Zero, Self, transport.LocalEndPoint, options.Data, storage.RecoveryReport, latestStep.State);

        subscriptions.Add(node.Leadership.SkipWhile(leadership => leadership.Leader is null)
            .Subscribe(leadership => events.OnNext(NodeEvents.LeaderChanged(stopwatch.Elapsed, Self, leadership)), _ => { }));
    }

    /// <summary>Opens the storage, the journal and the transport, and starts the node.</summary>
    /// <exception cref="Exception">One of them failed. <see cref="StartFailure"/> describes the expected exceptions.</exception>
    public static LocalNode Start(NodeOptions options)
    {
        var tls = options.Tls.Map(StartFailure.LoadTlsOptions).IfNoneUnsafe((TlsOptions?)null);
        var storage = FileStorage.Open(options.Data, options.Name, options.Self);
        var (transport, journal) = (default(TcpTransport), default(Journal));
        try
        {
            journal = options.Journal.Map(directory => Journal.Open(directory)).IfNoneUnsafe((Journal?)null);
            transport = TcpTransport.Start(new TcpTransportOptions(options.Name, options.Self, options.Listen)
            {
                Peers          = options.Cluster.ToDictionary(),
                Tls            = tls,
                AllowPlaintext = options.AllowPlaintext,
            });
            return new LocalNode(options, storage, transport, journal);
        }
        catch (Exception)
        {
            if (transport is not null) Task.Run(async () => await transport.DisposeAsync()).GetAwaiter().GetResult();
            storage.Dispose();
            journal?.Dispose();
            throw;
        }
    }

    public NodeOptions Options { get; }

    public NodeId Self => Options.Self;

    /// <summary>The local time at which the node started. The times of all events are relative to it.</summary>
    public DateTime StartedAt { get; } = DateTime.Now;

    /// <summary>The events so far, and all later ones. Completes when the node has stopped.</summary>
    public IObservable<EventLine> Events => firstEvents.ToObservable().Concat(events);

    /// <summary>Completes when the node has stopped. Fails if it halted because of an error.</summary>
    public Task Completion => node.Completion;

    /// <summary>Returns the current status. Thread-safe.</summary>
    public NodeStatus GetStatus()
    {
        var (step, now) = (Volatile.Read(ref latestStep)!, stopwatch.Elapsed);
        return new(
            now, step.State, now - step.At, Counter.GetLocalCount(node), connections, toSeq(Options.Cluster.Keys),
            transport.Counters);
    }

    /// <summary>Adds a line to <see cref="Events"/>.</summary>
    public void Report(string text, Severity severity, string? topic = null) =>
        events.OnNext(new(stopwatch.Elapsed, Self, NodeEvents.ToSingleLine(text), severity, Optional(topic)));

    /// <summary>Executes a command, and adds its result to <see cref="Events"/>.</summary>
    public async Task ExecuteAsync(NodeCommand command)
    {
        var result = await GetResultAsync(command).ConfigureAwait(false);
        events.OnNext(NodeEvents.CommandCompleted(stopwatch.Elapsed, Self, command, result));
    }

    /// <summary>
    /// Transfers leadership to the connected voter with the longest log, if this node is leader. Waits for at most twice the
    /// maximum election timeout.
    /// </summary>
    public async Task TransferLeadershipAsync()
    {
        if (node.GetState() is not { Role: Role.Leader leader } state) return;

        var candidates = leader.Followers.AsEnumerable()
            .Where(follower => state.Configuration.IsVoter(follower.Key)
                && PeerConnection.Get(connections, follower.Key).Outbound)
            .OrderByDescending(follower => follower.Value.MatchIndex.Value).Select(follower => follower.Key).ToList();
        if (candidates.Count == 0) return;

        using var timeout = new CancellationTokenSource(2 * state.Options.MaxElectionTimeout);
        try
        {
            await node.TransferLeadershipAsync(candidates[0], timeout.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException or RaftRequestException)
        {
            Report($"Leadership transfer to {candidates[0]} not completed", Severity.Warning);
        }
    }

    /// <summary>Stops the node, then closes its transport, its storage and its journal.</summary>
    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await node.DisposeAsync().ConfigureAwait(false);
        subscriptions.Dispose();
        await transport.DisposeAsync().ConfigureAwait(false);
        storage.Dispose();
        journal?.Dispose();
        events.OnCompleted();
    }

    private void Handle(Transition transition)
    {
        Volatile.Write(ref latestStep, new(transition.State, stopwatch.Elapsed));
        if (transition.Reasons.IsEmpty) return;
        foreach (var line in EventLine.Create(stopwatch.Elapsed, Self, transition)) events.OnNext(line);
    }

    private void Handle(TransportEvent transportEvent)
    {
        connections = PeerConnection.Update(connections, transportEvent);       // the transport raises one event at a time
        events.OnNext(NodeEvents.Create(stopwatch.Elapsed, Self, transportEvent));
    }

    private async Task<string> GetResultAsync(NodeCommand command)
    {
        try
        {
            return await RunAsync(command).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return "outcome unknown, the node is stopping";
        }
        catch (Exception exception)
            when (exception is ObjectDisposedException or RaftRequestException or ArgumentException)
        {
            return NodeEvents.GetMessage(exception);
        }
    }

    private async Task<string> RunAsync(NodeCommand command) => command switch
    {
        NodeCommand.Propose(var times) => Invariant($"the count is {await ProposeAsync(times).ConfigureAwait(false)}"),
        NodeCommand.ReadCount =>
            Invariant($"{await node.GetClient<long>().ReadStateAsync(stopping.Token).ConfigureAwait(false)}"),
        NodeCommand.ShowState => $"{GetStatus()}",
        NodeCommand.TransferLeadership(var target) =>
            await DescribeAsync(node.TransferLeadershipAsync(target, stopping.Token)).ConfigureAwait(false),
        NodeCommand.AddMember(var member) => await DescribeAsync(node.AddMemberAsync(member, stopping.Token)).ConfigureAwait(false),
        NodeCommand.RemoveMember(var member) => await DescribeAsync(node.RemoveMemberAsync(member, stopping.Token)).ConfigureAwait(false),
        NodeCommand.SetPeerAddress(var peer, var address) => SetPeerAddress(peer, address),
        NodeCommand.Quit => "the node is stopping",
        _ => throw new InvalidOperationException($"Unknown command: {command}"),
    };

    private static async Task<string> DescribeAsync(Task change)
    {
        await change.ConfigureAwait(false);
        return "done";
    }

    /// <summary>Proposes a number of commands, all at once, and returns the count after the last of them.</summary>
    private async Task<long> ProposeAsync(int times) =>
        (await Task.WhenAll(Enumerable.Range(0, times).Select(_ => node.GetClient<long>().ProposeAsync(new Add(1), stopping.Token)))
            .ConfigureAwait(false)).Max();

    private string SetPeerAddress(NodeId peer, EndPoint address)
    {
        transport.AddPeer(peer, address);
        return "done";
    }
}
