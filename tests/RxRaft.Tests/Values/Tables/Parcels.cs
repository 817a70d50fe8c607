using System.Buffers;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>A row with each kind of index.</summary>
internal sealed record Parcel(string Owner, int? Due, ImmutableArray<string> Tags, string? Code = null)
{
    public static readonly TableIndex<Parcel, string> ByOwner = new(parcel => parcel.Owner);
    public static readonly TableIndex<Parcel, int?> ByDue = new(parcel => parcel.Due);
    public static readonly TableIndex<Parcel, string> ByTag = new(parcel => parcel.Tags);
    public static readonly TableIndex<Parcel, string> ByCode = new(parcel => parcel.Code) { IsUnique = true };

    public static Parcel Of(string owner, string? code = null) => new(owner, Due: null, [], code);

    /// <summary>Some are larger than a page.</summary>
    public static Parcel Draw(Random random) => new(
        $"owner{random.Next(9)}" + new string('x', random.Next(200) == 0 ? 5_000 : 0),
        random.Next(3) == 0 ? null : random.Next(-20, 20),
        [.. Enumerable.Range(0, random.Next(4)).Select(_ => $"tag{random.Next(5)}")]);

    public bool Equals(Parcel? other) => $"{this}" == $"{other}";

    public override int GetHashCode() => Owner.Length;

    public override string ToString() => $"{Owner} {Due} [{string.Join(',', Tags)}] {Code}";
}

/// <summary>Writes states into snapshots, and reads them.</summary>
internal static class TableSnapshots
{
    public const uint Build = 7;

    public static IStateMachine<TState> CreateMachine<TState>(TState initial) => new ConstantStateMachine<TState, int, int>(() => initial);

    /// <summary>Returns the one that these methods use. A table converts its rows when it meets the JSON options of another.</summary>
    public static IStateMachine<TState> GetMachine<TState>() => Shared<TState>.Machine;

    public static byte[] Write<TState>(TState state, uint build = Build)
    {
        var (machine, bytes) = (GetMachine<TState>(), new ArrayBufferWriter<byte>());
        var replica = ReplicatedState.CreateInitial(machine) with { State = state };
        ReplicatedStateFormat.Write(machine, replica, bytes, verifyResult: null, build);
        return bytes.WrittenSpan.ToArray();
    }

    public static TState Read<TState>(byte[] snapshot, uint build = Build) =>
        ReplicatedStateFormat.Read(GetMachine<TState>(), new(snapshot), out _, build).State;

    public static StoredData Inspect<TState>(TState state, int level = 1)
    {
        var machine = GetMachine<TState>();
        return StoredData.Inspect(machine.StateSerializer, state, machine.Contract.State, level);
    }

    public static KeyValuePair<TKey, TRow> At<TKey, TRow>(this TRow row, TKey key) => new(key, row);

    private static class Shared<TState>
    {
        public static readonly IStateMachine<TState> Machine = CreateMachine(default(TState)!);
    }
}
