using System.Collections.Generic;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Creates the parts of one node, connects them to its pipeline, and stops them in the right order.</summary>
internal sealed class NodeRuntime : IDisposable
{
    private readonly Func<MonotonicTime> now;                       // the same clock for steps and leases
    private readonly WallClockWatch? wallClock;
    private readonly ContractCheck contracts;
    private readonly TransportMembership membership;
    private readonly SingleAssignmentDisposable pipeline = new();
    private readonly Subject<Input> reports = new();                // called from any thread; the input queue serializes them
    private Transition bootTransition;                              // only until the start: it has the whole recovered log
    private StrongBox<Exception?>? stopReason;                      // null while the node runs
    private StateSurveyor? surveyor;

    /// <summary>Creates a node from its storage. <see cref="Start"/> runs it.</summary>
    /// <param name="options">The options as the user gave them.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    /// <exception cref="InvalidOperationException">The contract of a state machine differs from the cluster's.</exception>
    public NodeRuntime(RaftNodeOptions options)
    {
        NodeOptionsValidation.Validate(options);
        options = NodeBoot.WithDefaults(options);
        Options = options;
        (options.Storage as InMemoryStorage)?.SetOwner(options.Id);
        var recovered = LastDigestFormat.AddTo(options.Storage.Recover(), options.Storage.ReadDigests);
        var startId = NodeBoot.DrawStartId(options, recovered);
        var boot = NodeBoot.Boot(options, recovered, startId);
        contracts = new(options);
        contracts.Require(boot.State.Configuration);

        var queue = new RequestQueue(options.Protocol.Limits);
        Threads = NodeThreads.Create(options, queue);
        var stopwatch = NodeClock.Start(Threads.Node);
        var bootTime = boot.State.Now;
        now = () => bootTime + stopwatch.Elapsed;
        View = new LocalNodeView(boot.State, now) { GetClockOffset = options.Simulation.GetClockOffset };

        var getWallClock = options.Simulation.WallClock ?? (() => Threads.Node.Now);
        var wallClockStart = new TimeSpan(getWallClock().UtcTicks) - View.ApplicationTime.SinceStart;
        wallClock = options.Simulation.HasWallClock ? new(getWallClock, () => View.ApplicationTime, wallClockStart) : null;
        bootTransition = boot;

        membership = new TransportMembership(options.Transport);
        Senders = new SenderFilter(options.Id, options.Transport);
        Clients = new ClientRequests(
            View, queue, Threads, Threads.Internal, new(startId), RequestTimeouts.FindLimit(options.RequestTimeout),
            options.Protocol.HeartbeatInterval, Report);
        Operators = new OperatorRequests(View, Clients.Pending, Clients.Ids, membership, reports);
        Observers = new NodeObservers(bootTransition.State, now, Threads.Timers, Threads.Observers, ReportObserverFailure);
        LeaderWork = new LeaderWorkRunner(
            new(Observers.Leases, Threads.ApplicationTimers, () => View.ApplicationTime, Threads.CancelLeaderWork,
                options.Host?.CreateExecutionLog ?? CreateErrorLog, () => View.State.Configuration.Metadata.Identity),
            Threads.LeaderWork, Threads.Observers, Report, options.Host?.Work ?? WorkTracker.None);
    }

    public RaftNodeOptions Options { get; }

    public INodeThreads Threads { get; }

    public SenderFilter Senders { get; }

    public LocalNodeView View { get; }

    public ClientRequests Clients { get; }

    public OperatorRequests Operators { get; }

    public NodeObservers Observers { get; }

    public LeaderWorkRunner LeaderWork { get; }

    /// <summary>Submits an input that has no answer. Can be called from any thread, also within a step.</summary>
    public void Report(Input input) => reports.OnNext(input);

    /// <summary>Starts the node with its state machines. Without any, it needs no monitor.</summary>
    public void Start(StateMachineWorker stateMachine, StateSurveyor stateSurveyor, StateMachineMonitor? monitor)
    {
        surveyor = stateSurveyor;

        // Only a state machine and the first term use the wall clock, so a node that needs neither does not compare clocks.
        var usesWallClock = monitor is not null || bootTransition.State.Options.MinTerm > 0;
        if (usesWallClock && wallClock is not null) bootTransition = WallClocks.OnStart(bootTransition, wallClock.Start);

        var stateMachineWork = new SingleSubscriberBuffer<StateMachineWorkItem>();
        var inputs = CollectInputs(stateMachine.Run(stateMachineWork), monitor);
        var messages = Options.Transport.Received.Select(Senders.RemoveUnknown);
        var queue = Threads.InputQueue;
        var interpreter = new EffectInterpreter(Options.Transport, Options.Storage, stateMachineWork, Clients.Pending);
        var perform = Options.Simulation.InterceptEffects(interpreter.Perform);
        var step = RecordSteps(Options.Simulation.Step);
        var timing = new TimingMonitor(Report);

        pipeline.Disposable = new CompositeDisposable(
            RaftPipeline.Run(bootTransition, messages, inputs, Perform, queue, Threads.Node, now, Step).Subscribe(OnStep, StopImmediately),
            Clients.Timeouts.Start(Threads.Timers),
            queue.BatchCompleted.Subscribe(_ => Options.Transport.Flush()));
        bootTransition = default;

        IObservable<Input> Perform(Effect effect)
        {
            if (effect is Effect.Persist) timing.OnWriteStarted(now());
            return perform(effect);
        }

        Transition Step(NodeState state, Input input)
        {
            var offset = View.GetClockOffset();
            var transition = step(state, offset == input.ClockOffset ? input : input with { ClockOffset = offset });
            contracts.Require(transition.State.Configuration);      // a new member gets them here, before any effect runs
            timing.OnStep(input, transition.State);
            Clients.Queue.OnStep(input, transition.State);
            return transition;
        }
    }

    /// <summary>Stops the node after the leader's work has returned. Completes when nothing of the node runs any more.</summary>
    public async Task StopAsync()
    {
        await LeaderWork.Stop(error: null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var wasRunning = stopReason is null;
        Dispose();
        await Threads.StopAsync().ConfigureAwait(false);
        if (wasRunning) StoreLastDigest();
    }

    /// <summary>Updates the stored digest to cover all applied commands, unless that takes longer than a backup may wait.</summary>
    /// <returns>Whether a digest was reported. The node's state has it after the next step.</returns>
    public async Task<bool> TryUpdateDigestAsync(CancellationToken cancellationToken)
    {
        if (surveyor?.CanRecordWithin(Threads.MaxBackupDelay) != true) return false;

        var reported = surveyor.RecordAsync();
        await reported.WaitAsync(Threads.MaxBackupDelay, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reported.IsCompleted;
    }

    /// <summary>Stops the node at once, like a process that is killed.</summary>
    public void Dispose() => StopImmediately(reason: null);

    /// <summary>Covers the last commands too, because a new release is the usual reason for a stop.</summary>
    /// <remarks>The node has stopped before, so no command follows that digest, and no client waits for it.</remarks>
    private void StoreLastDigest()
    {
        var state = View.State;
        var stored = LastDigestFormat.GetLastCovered(state.Snapshot, state.Identity.Stored.ReplayDigest);
        if (StateChecks.IsInDoubt(state) || surveyor?.ComputeLast(stored) is not { } digest) return;

        Options.Storage.WriteDigests(offset: 0, LastDigestFormat.Encode(digest, state.Identity.Info.StartId));
    }

    private Seq<IObservable<Input>> CollectInputs(IObservable<Input> stateMachineResults, StateMachineMonitor? monitor)
    {
        var transport = Options.Transport;
        var diskSpace = Options.Storage.DiskSpace.Select(Input (space) => new Input.DiskSpaceChanged(space));
        var damage = Options.Storage.Damage.SkipWhile(DamagedFiles.Intact.Equals).Select(Input (found) => new Input.DamageChanged(found));
        var refusals = transport.RefusedConnections.Select(Input (peer) => new Input.ConnectionRefused(peer));
        var busyLinks = transport.BusyLinks.Select(Input (peer) => new Input.LinkBusy(peer));
        var foreignPeers = transport.ForeignPeers.Select(Input (peer) => new Input.ForeignPeerFound(peer));
        var alarms = transport.Alarms.Prepend([]).Buffer(2, 1).SelectMany(pair => FindAlarmChanges(pair[0], pair[^1]));
        var measurements = monitor?.Run(Threads.Node, wallClock) ?? WatchWallClock();
        var reachability = new ReachabilityMonitor(transport, () => View.State).Run(Threads.Node);
        return Seq(
            stateMachineResults, diskSpace, damage, refusals, busyLinks, foreignPeers, alarms, measurements, reachability, reports,
            Clients.Queue.Inputs);
    }

    /// <summary>Reads the wall clock ahead of the next regular time. Only for simulations, which have a single thread.</summary>
    public void CheckWallClock()
    {
        if (View.State.Clock.WallClockStart.IsSome && wallClock!.FindChange() is { } change) Report(change);
    }

    private IObservable<Input> WatchWallClock() => bootTransition.State.Clock.WallClockStart.IsSome
        ? Observable.Interval(TimeSpan.FromSeconds(1), Threads.Node).Select(_ => wallClock!.FindChange()!).OfType<Input>()
        : Observable.Never<Input>();

    private static IEnumerable<Input> FindAlarmChanges(IReadOnlyList<Alarm> before, IReadOnlyList<Alarm> after) =>
        before.ExceptBy(after.Select(alarm => alarm.Kind), alarm => alarm.Kind).Select(ended => new Input.AlarmChanged(ended.Kind, None))
            .Concat(after.Except(before).Select(raised => new Input.AlarmChanged(raised.Kind, raised.Message)));

    /// <summary>Returns a step function that also writes to the journal, if the node has one.</summary>
    /// <remarks>A stop can keep the last step from being published. The node's last state must still be that of its journal.</remarks>
    private Func<NodeState, Input, Transition> RecordSteps(Func<NodeState, Input, Transition> step) =>
        Options.Journal?.StartRecording(bootTransition.State, step, GetClockStart, onRecorded: View.OnStep) ?? step;

    private long GetClockStart() => (Threads.Node.Now - DateTimeOffset.UnixEpoch - now().SinceStart).Ticks;

    /// <remarks>The input is for journals and tools. The message does not wait for its step, which a stopped node never takes.</remarks>
    private void ReportObserverFailure(string stream, Exception failure)
    {
        if (Options.Host?.LogObserverFailure is { } log) log(stream, failure);
        else ObserverGuard.WriteToStandardError($"{stream} at {Options.Id}", failure);
        Report(new Input.ObserverFailed(stream, $"{failure}"));
    }

    private ExecutionLog CreateErrorLog(string work) => new(Started: (_, _) => { }, Ended: _ => { }, Failed: (failure, isStopping) =>
        Console.Error.WriteLine(
            $"RxRaft: the work of {work} at {Options.Id} has failed{(isStopping ? "" : ", and starts again")}: {failure}"));

    private void OnStep(Transition transition)
    {
        View.OnStep(transition.State);
        try
        {
            Observers.OnState(transition.State);        // first: the loss of the lease must not wait for a logger or a tool
            membership.OnStep(transition.State);
            Options.Host?.Telemetry.OnTransition(transition);
            Observers.OnStep(transition);
            Clients.OnStep(transition.State);
        }
        catch (Exception failure)
        {
            StopImmediately(failure);       // the transport, or an observer within RxRaft, threw
        }
    }

    /// <summary>Stops the node without waiting. Pending requests complete with an unknown outcome.</summary>
    /// <param name="reason">Why the node halts, for all observers; null if the node stops on request.</param>
    private void StopImmediately(Exception? reason)
    {
        // The first reason counts: code that awaits the halt may dispose the node before the halting thread has ended the streams.
        Interlocked.CompareExchange(ref stopReason, new(reason), null);
        reason = stopReason.Value;

        using var scope = Threads.Observers.EnterNode();
        pipeline.Dispose();
        Options.Journal?.StopRecording();
        Observers.OnStopping(View.State);
        View.OnStopped(reason);
        LeaderWork.Stop(reason);        // before the observers of steps are notified: they may block or throw
        Clients.Close();
        try
        {
            Observers.OnStopped(reason);
        }
        finally
        {
            Threads.StopAsync();
        }
    }
}
