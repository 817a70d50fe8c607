using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Publishes the connections, levels and alarms of a remote client, like a node's streams. Change it on its loop.</summary>
internal sealed class ClientObservers(RaftClientOptions options)
{
    private readonly StateStream<IReadOnlyList<ConnectionStatus>> connections = new(
        options.Addresses.Distinct().Select(address => new ConnectionStatus { Address = address, Problem = "connecting" }).ToValueList(),
        options.Network.Workers, rules: new());

    private readonly StateStream<IReadOnlyList<Alarm>> alarms = new(ValueList<Alarm>.Empty, options.Network.Workers, rules: new());
    private readonly StateStream<KnownLevels> levels = new(new(), options.Network.Workers, rules: new());
    private readonly OrderedDictionary<AlarmKind, Alarm> activeAlarms = [];

    public IObservable<IReadOnlyList<ConnectionStatus>> Connections => Guard(connections, nameof(Connections));

    public IObservable<IReadOnlyList<Alarm>> Alarms => Guard(alarms, nameof(Alarms));

    /// <inheritdoc cref="IRaftClient{TState}.FeatureLevelChanges"/>
    public IObservable<int> ObserveFeatureLevel(string machineName)
    {
        var reported = levels.Select(known => known.Find(machineName)).Where(level => level is not null);
        return Guard(reported.Select(level => level!.Value), nameof(IRaftClient<>.FeatureLevelChanges));
    }

    public void OnRouteChanged(ClientRoute route)
    {
        levels.Publish(route.Levels);
        connections.Publish(route.DescribeLinks()
            .Map(link => new ConnectionStatus { Address = link.Address, Problem = link.Problem.Case as string }).ToValueList());
    }

    /// <param name="message">None if the alarm is not active.</param>
    public void SetAlarm(AlarmKind kind, Option<string> message)
    {
        var alarm = message.Case is string text ? new Alarm(kind, text) : null;
        if (alarm == activeAlarms.GetValueOrDefault(kind)) return;

        if (alarm is null) activeAlarms.Remove(kind);
        else activeAlarms[kind] = alarm;
        alarms.Publish(activeAlarms.Values.ToValueList());
    }

    public void End()
    {
        connections.Publish(ValueList<ConnectionStatus>.Empty, isLast: true);
        connections.End(error: null);
        levels.End(error: null);
        alarms.End(error: null);
    }

    private IObservable<T> Guard<T>(IObservable<T> stream, string name) =>
        stream.DistinctUntilChanged().Guard(failure => options.OnObserverFailed($"{nameof(RaftClient)}.{name}", failure));
}
