using System.Text.Json;
using System.Text.Json.Serialization;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace RxRaft.Tests;

/// <summary>A change of a state machine, as the releases that upgrades.md asks for.</summary>
/// <param name="Name">Names the test.</param>
/// <param name="Quote">The first cell of its row in the table, or words of the paragraph below the table.</param>
/// <param name="Releases">In their order.</param>
internal sealed record DocumentedChange(string Name, string Quote, params IRelease[] Releases)
{
    /// <summary>Whether the last release cannot read the results of the first one.</summary>
    public bool LosesResults { get; init; }

    /// <summary>Whether the operator takes a snapshot at every node before the last release.</summary>
    public bool NeedsManualSnapshots { get; init; }

    /// <summary>Whether the last release drops data on purpose. A node that is rolled back then differs until its next upgrade.</summary>
    public bool DropsMember { get; init; }
}

/// <summary>The changes of the section "A new version". Most releases use one type for their state and their results.</summary>
internal static class DocumentedChanges
{
    private const string NewMember = "a new member of a state or result", RemovedMember = "removing a member of a state or result",
        RemovedCommand = "removing a command, or a member of a command";

    private static readonly (int, int) Both = (1, 2), Only2 = (2, 2);

    public static readonly DocumentedChange[] Table =
    [
        new("new command", "a new type of command",
            Plain<OneKind>([new OneKind.Add()], (_, _) => 1),
            Plain<TwoKinds>([new TwoKinds.Add(), new TwoKinds.Bonus(5)], AmountOf, Both, command => command is TwoKinds.Bonus)),
        new("new enum value", "a new value of an enum in a command",
            Plain([OneSize.Small], (_, _) => 1),
            Plain([TwoSizes.Small, TwoSizes.Big], (size, _) => size is TwoSizes.Big ? 5 : 1, Both, size => size is TwoSizes.Big)),
        new("new member of a command", "a new member of a command",
            Plain<Step>([new(1)], (step, _) => step.Amount),
            Plain<StepWithExtra>(
                [new(1), new(1, Extra: 5)], (step, _) => step.Amount + (step.Extra ?? 0), Both, step => step.Extra is not null)),
        new("new member", NewMember,
            Counting(new Total(0), (count, _) => new(count)),
            Counting(new Noted(0), (count, level) => new(count, level >= 2 ? "note" : null), Both)),
        new("changed rule", "a changed rule, also a bug fix or an exception that is no longer thrown",
            Plain([1, 2, 0], (amount, _) => amount == 0 ? throw new ArgumentException("0") : amount),
            Plain([1, 2, 0], (amount, level) => level >= 2 ? amount + 10 : amount == 0 ? throw new ArgumentException("0") : amount, Both)),
        new("another type", "another type or meaning of a member",
            Counting(new Total(0), (count, _) => new(count)),
            Counting(
                new InTransit(0, null), (count, level) => level >= 2 ? new(null, 100 * count) : new(count, null), Both,
                upgrade: state => new(null, 100 * state.Count)),
            Counting(new InCents(0), (count, _) => new(100 * count), Only2)) { LosesResults = true },
        new("removed member", RemovedMember,
            Counting(new Noted(0, "note"), (count, _) => new(count, "note")),
            Counting(new Noted(0, "note"), (count, level) => new(count, level >= 2 ? null : "note"), Both, state => new(state.Count)),
            Counting(new Total(0), (count, _) => new(count), Only2)) { LosesResults = true },
        new("removed command that clients still send", RemovedCommand,
            Plain<TwoKinds>([new TwoKinds.Add(), new TwoKinds.Bonus(5)], AmountOf),
            Plain<TwoKinds>([new TwoKinds.Add(), new TwoKinds.Bonus(5)], AmountWithoutBonusOf, Both),
            Plain<TwoKinds>([new TwoKinds.Add()], (command, _) => AmountWithoutBonusOf(command, level: 2), Only2)),
        new("deleted command", RemovedCommand,
            Plain<TwoKinds>([new TwoKinds.Add(), new TwoKinds.Bonus(5)], AmountOf),
            Plain<TwoKinds>([new TwoKinds.Add()], AmountWithoutBonusOf, Both),
            Plain<OneKind>([new OneKind.Add()], (_, _) => 1, Only2)) { NeedsManualSnapshots = true },
        new("deleted member of a command", RemovedCommand,
            Plain<StepWithExtra>([new(1, Extra: 5)], (step, _) => step.Amount + (step.Extra ?? 0)),
            Plain<StepWithExtra>([new(1)], (step, level) => step.Amount + (level >= 2 ? 0 : step.Extra ?? 0), Both),
            Plain<Step>([new(1)], (step, _) => step.Amount, Only2)) { NeedsManualSnapshots = true },
        new("removed rule", "removing an old rule",
            Plain([1], (amount, _) => amount),
            Plain([1], (amount, level) => level >= 2 ? amount + 10 : amount, Both),
            Plain([1], (amount, _) => amount + 10, Only2)),
    ];

    public static readonly DocumentedChange[] Paragraph =
    [
        new("renamed types", "rename a type",
            Plain<OneKind>([new OneKind.Add()], (_, _) => 1),
            new Release<Sum, Order, Sum>(new(0), [new Order.Increase()], (sum, _, _) => (new(sum.Count + 1), new(sum.Count + 1)))),
        new("renamed member", "keeps its `[JsonPropertyName]`",
            Counting(new Total(0), (count, _) => new(count)),
            Counting(new Renamed(0), (count, _) => new(count))),
        new("computed property", "computed property with `[JsonIgnore]`",
            Counting(new Total(0), (count, _) => new(count)),
            Counting(new Computing(0), (count, _) => new(count))),
        new("ignored member", "keep the member with `[JsonIgnore]`",
            Counting(new Noted(0, "note"), (count, _) => new(count, "note")),
            Counting(new Omitting(0, "note"), (count, _) => new(count, "note"), Both),
            Counting(new Ignoring(0), (count, _) => new(count), Only2)) { LosesResults = true, DropsMember = true },
        new("skipped member", "JsonUnmappedMemberHandling.Skip",
            Counting(new Noted(0, "note"), (count, _) => new(count, "note")),
            Counting(new Omitting(0, "note"), (count, _) => new(count, "note"), Both),
            Counting(new Skipping(0), (count, _) => new(count), Only2)) { LosesResults = true, DropsMember = true },
        new("new Option", "`Option.None` is not written as null",
            Counting(new Total(0), (count, _) => new(count)),
            Counting(new WithOption(0), (count, level) => new(count, level >= 2 ? Some("note") : None), Both)),
        new("new member with strict options", "`JsonSerializerOptions.Strict` rejects even null",
            Counting(new Total(0), (count, _) => new(count), json: JsonSerializerOptions.Strict),
            Counting(new Omitting(0), (count, level) => new(count, level >= 2 ? "note" : null), Both, json: JsonSerializerOptions.Strict)),
    ];

    public enum OneSize { Small }

    public enum TwoSizes { Small, Big }

    /// <summary>A release in which only the commands and their rules change.</summary>
    private static Release<Total, TCommand, Total> Plain<TCommand>(
        TCommand[] commands, Func<TCommand, int, int> getAmount, (int, int)? levels = null, Func<TCommand, bool>? needsLevel2 = null) =>
        new(new(0), commands, (total, command, level) => Twice(new Total(total.Count + getAmount(command, level))))
        {
            Levels = levels ?? (1, 1),
            NeedsLevel2 = needsLevel2 ?? (_ => false),
        };

    /// <summary>A release in which only the state and the results change. They are created from the count and the level.</summary>
    private static Release<T, int, T> Counting<T>(
        T initial, Func<long, int, T> create, (int, int)? levels = null, Func<T, T>? upgrade = null, JsonSerializerOptions? json = null)
        where T : ICounted =>
        new(initial, [1], (state, amount, level) => Twice(create(state.GetCount() + amount, level)), json)
        {
            Levels = levels ?? (1, 1),
            Upgrade = upgrade ?? (state => state),
        };

    private static (T, T) Twice<T>(T value) => (value, value);

    private static int AmountOf(TwoKinds command, int level) => command is TwoKinds.Bonus(var amount) ? amount : 1;

    private static int AmountWithoutBonusOf(TwoKinds command, int level) =>
        command is TwoKinds.Bonus && level >= 2 ? throw new NotSupportedException("no bonus") : AmountOf(command, level);

    [JsonDerivedType(typeof(Add), "add")]
    public abstract record OneKind
    {
        public sealed record Add : OneKind;
    }

    [JsonDerivedType(typeof(Increase), "add")]
    public abstract record Order
    {
        public sealed record Increase : Order;
    }

    [JsonDerivedType(typeof(Add), "add"), JsonDerivedType(typeof(Bonus), "bonus")]
    public abstract record TwoKinds
    {
        public sealed record Add : TwoKinds;

        public sealed record Bonus(int Amount) : TwoKinds;
    }

    public sealed record Step(int Amount);

    public sealed record StepWithExtra(int Amount, int? Extra = null);

    public abstract record Counted(long Count) : ICounted
    {
        public long GetCount() => Count;
    }

    public sealed record Total(long Count) : Counted(Count);

    public sealed record Sum(long Count) : Counted(Count);

    public sealed record Noted(long Count, string? Note = null) : Counted(Count);

    public sealed record Omitting(long Count, [property: JsonIgnore(Condition = WhenWritingDefault)] string? Note = null) : Counted(Count);

    public sealed record WithOption(long Count, [property: JsonIgnore(Condition = WhenWritingDefault)] Option<string> Note = default)
        : Counted(Count);

    public sealed record Ignoring(long Count, [property: JsonIgnore] string? Note = null) : Counted(Count);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    public sealed record Skipping(long Count) : Counted(Count);

    public sealed record Computing(long Count) : Counted(Count)
    {
        [JsonIgnore]
        public long Cents => 100 * Count;
    }

    public sealed record Renamed([property: JsonPropertyName("Count")] long Number) : ICounted
    {
        public long GetCount() => Number;
    }

    public sealed record InTransit(long? Count, long? Cents) : ICounted
    {
        public long GetCount() => Count ?? Cents!.Value / 100;
    }

    public sealed record InCents(long Cents) : ICounted
    {
        public long GetCount() => Cents / 100;
    }
}
