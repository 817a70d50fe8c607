using System.Collections.Immutable;
using LanguageExt;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

// example
public sealed record Reservation(string Seat, TimeSpan? Duration);       // without a duration, it frees the seat if its time is over

public sealed record Deadline(TimeSpan At, string Seat) : IComparable<Deadline>
{
    public int CompareTo(Deadline? other) => At != other!.At ? At.CompareTo(other.At) : string.CompareOrdinal(Seat, other.Seat);
}

public sealed class Reservations : JsonStateMachine<ImmutableSortedSet<Deadline>, Reservation, int>
{
    public override ImmutableSortedSet<Deadline> InitialState => [];

    public override Option<Timer<Reservation>> GetNextTimer(ImmutableSortedSet<Deadline> deadlines) =>
        deadlines.Min is { } first ? At(first.At, new Reservation(first.Seat, Duration: null)) : Prelude.None;

    public override (ImmutableSortedSet<Deadline> State, int Result) Apply(
        ImmutableSortedSet<Deadline> deadlines, Reservation command, ApplyContext context)
    {
        if (command.Duration is { } duration) deadlines = deadlines.Add(new(context.ElapsedTime + duration, command.Seat));
        else if (deadlines.Min is { } first && first.Seat == command.Seat && first.At <= context.ElapsedTime)
            deadlines = deadlines.Remove(first);
        return (deadlines, deadlines.Count);
    }
}
// end

public sealed class TimerExample
{
    [Fact]
    public void Reservation_ends_although_its_leader_crashes()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Reservations());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        _ = GetLeader().ProposeAsync(new("A1", TimeSpan.FromSeconds(5)));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        cluster.Crash(GetLeader().Id);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        Assert.Single(GetLeader().ReadStale().State);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.Empty(GetLeader().ReadStale().State);

        RaftNode<ImmutableSortedSet<Deadline>, Reservation, int> GetLeader() =>
            cluster.GetNode<ImmutableSortedSet<Deadline>, Reservation, int>(cluster.Leaders[0]);
    }
}
