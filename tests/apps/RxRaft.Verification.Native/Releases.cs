using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Serialization;

namespace RxRaft.Verification.Native;

/// <summary>Takes one node through three releases. Names and levels come from attributes, which a compiler could drop.</summary>
internal static class Releases
{
    private static readonly ImmutableDictionary<Phase, int> NoDays = [];

    /// <summary>Each uses one declaration that level 2 adds.</summary>
    private static readonly (string Place, ICommand<Desk, bool> Command)[] NewFeatures =
    [
        ("a parameter", new Assign(new(Phase.Open, Access.None, NoDays, IsUrgent: true))),
        ("a property", new Assign(new(Phase.Open, Access.None, NoDays) { Note = "call back" })),
        ("a value of an enum", new Assign(new(Phase.OnHold, Access.None, NoDays))),
        ("a flag", new Assign(new(Phase.Open, Access.Read | Access.Share, NoDays))),
        ("a key", new Assign(new(Phase.Open, Access.None, NoDays.Add(Phase.OnHold, 1)))),
        ("a command", new Escalate()),
    ];

    /// <summary>Those of the service and of both levels here. A native program must have the same as one with a JIT compiler.</summary>
    public static string Contracts =>
        string.Join('\n', new Ledger(version: 1).Contract.ToJson(1), new Desks().Contract.ToJson(1), new Desks().Contract.ToJson(2));

    /// <returns>The number of failed checks.</returns>
    public static async Task<int> CheckAsync()
    {
        var storage = new InMemoryStorage();
        var days = ImmutableDictionary<FirstPhase, int>.Empty.Add(FirstPhase.Closed, 3);
        var first = new FirstTicket(FirstPhase.Closed, FirstAccess.Read | FirstAccess.Write, days);
        var second = new Ticket(Phase.Done, Access.Read | Access.Write, NoDays.Add(Phase.Done, 3));
        const string stored = """{"Phase":"Closed","Rights":"Read, Write","Days":{"Closed":3}}""";
        List<bool> results = [];

        await using (var node = Start(new FirstDesks(), storage))
        {
            await node.GetClient<FirstDesk>().ProposeAsync(new FirstAssign(first));
            await node.TakeSnapshotAsync();
            await node.GetClient<FirstDesk>().ProposeAsync(new FirstAssign(first));
        }

        results.Add(Expect("enums are stored by name", Write(new FirstDesks(), new([first])), stored));
        results.Add(Expect("renames and unused additions change no data", Write(new Desks(), new([second])), stored));
        results.Add(Expect("a changed contract is refused", await TryAsync(StartCarelessAsync), "CarelessAssign.Tip is new"));

        await using (var node = Start(new Desks(), storage, holdsUpgrades: true))
        {
            var client = node.GetClient<Desk>();
            var read = (await client.ReadStateAsync()).Tickets.Select(one => $"{one.Phase}/{one.Access}/{one.Days[Phase.Done]}");
            results.Add(Expect("a snapshot and a log keep their meaning", string.Join(' ', read), "Done/Read, Write/3 Done/Read, Write/3"));
            foreach (var (place, command) in NewFeatures)
                results.Add(Expect($"{place} waits for its level", await TryAsync(() => client.ProposeAsync(command)), "level 2"));

            await node.FinishUpgradeAsync();
            foreach (var (place, command) in NewFeatures)
                results.Add(Expect($"{place} works at its level", await TryAsync(() => client.ProposeAsync(command)), "succeeded"));
        }

        return results.Count(isRight => !isRight);

        async Task StartCarelessAsync() => await Start(new CarelessDesks(), storage).DisposeAsync();
    }

    private static RaftNode Start(RaftStateMachine stateMachine, InMemoryStorage storage, bool holdsUpgrades = false)
    {
        var cluster = ClusterConfiguration.Of(1);
        var transport = new InMemoryNetwork(cluster).Connect(new(1));
        var options = new RaftNodeOptions { Id = new(1), InitialConfiguration = cluster, Transport = transport, Storage = storage };
        return RaftNode.Start(options with { Protocol = options.Protocol with { HoldUpgrades = holdsUpgrades } }, stateMachine);
    }

    private static string Write<T>(RaftStateMachine<T> stateMachine, T state)
    {
        var bytes = new ArrayBufferWriter<byte>();
        stateMachine.StateSerializer.Serialize(state, bytes);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static async Task<string> TryAsync(Func<Task> action)
    {
        try
        {
            await action();
            return "succeeded";
        }
        catch (Exception failure)
        {
            return failure.Message;
        }
    }

    private static bool Expect(string rule, string seen, string expected)
    {
        var holds = seen.Contains(expected, StringComparison.Ordinal);
        Console.WriteLine(holds ? $"holds: {rule}" : $"FAILED: {rule}: expected '{expected}': {seen}");
        return holds;
    }

    private sealed class FirstDesks() : RaftStateMachine<FirstDesk>(DeskJson.Default.Options)
    {
        public override FirstDesk InitialState => new([]);
    }

    private sealed class CarelessDesks() : RaftStateMachine<CarelessDesk>(DeskJson.Default.Options)
    {
        public override CarelessDesk InitialState => new([]);
    }

    private sealed class Desks() : RaftStateMachine<Desk>(DeskJson.Default.Options)
    {
        public override Desk InitialState => new([]);
    }
}

// The first release.
internal enum FirstPhase { Open, Closed }

[Flags]
internal enum FirstAccess { None = 0, Read = 1, Write = 2 }

internal sealed record FirstTicket(FirstPhase Phase, FirstAccess Rights, ImmutableDictionary<FirstPhase, int> Days);

internal sealed record FirstDesk(ImmutableList<FirstTicket> Tickets);

[RaftCommand("assign")]
internal sealed record FirstAssign(FirstTicket Ticket) : ICommand<FirstDesk, bool>
{
    public (FirstDesk, bool) Apply(FirstDesk state, ApplyContext context) => (new(state.Tickets.Add(Ticket)), true);
}

// A release that adds a member without a level.
internal sealed record CarelessDesk(ImmutableList<FirstTicket> Tickets);

[RaftCommand("assign")]
internal sealed record CarelessAssign(FirstTicket Ticket, int Tip = 0) : ICommand<CarelessDesk, bool>
{
    public (CarelessDesk, bool) Apply(CarelessDesk state, ApplyContext context) => (new(state.Tickets.Add(Ticket)), true);
}

// The second release.
internal enum Phase { Open, [FeatureLevel(Added = 2)] OnHold, [StoredName("Closed")] Done }

[Flags]
internal enum Access { None = 0, Read = 1, [FeatureLevel(Added = 2)] Share = 2, Write = 4 }

internal sealed record Ticket(
    Phase Phase, [StoredName("Rights")] Access Access, ImmutableDictionary<Phase, int> Days,
    [FeatureLevel(Added = 2)] bool IsUrgent = false)
{
    [FeatureLevel(Added = 2)]
    public string? Note { get; init; }
}

internal sealed record Desk(ImmutableList<Ticket> Tickets);

[RaftCommand("assign")]
internal sealed record Assign(Ticket Ticket) : ICommand<Desk, bool>
{
    public (Desk, bool) Apply(Desk state, ApplyContext context) => (new(state.Tickets.Add(Ticket)), true);
}

[RaftCommand("escalate"), FeatureLevel(Added = 2)]
internal sealed record Escalate : ICommand<Desk, bool>
{
    public (Desk, bool) Apply(Desk state, ApplyContext context) => (state, true);
}

[JsonSerializable(typeof(FirstDesk))]
[JsonSerializable(typeof(FirstAssign))]
[JsonSerializable(typeof(CarelessDesk))]
[JsonSerializable(typeof(CarelessAssign))]
[JsonSerializable(typeof(Desk))]
[JsonSerializable(typeof(Assign))]
[JsonSerializable(typeof(Escalate))]
internal sealed partial class DeskJson : JsonSerializerContext;
