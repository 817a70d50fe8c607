using System.Buffers;
using System.Linq;
using Google.Protobuf;
using RxRaft.Tests.Releases;

namespace RxRaft.Tests;

/// <summary>The changes of <see cref="DocumentedChanges.Table"/>, in a program that uses Protocol Buffers.</summary>
internal static class ProtobufChanges
{
    private static readonly (int, int) Both = (1, 2), Only2 = (2, 2);

    public static readonly DocumentedChange[] Table =
    [
        Like("new command",
            Plain<OneKind>([new() { Add = true }], (_, _) => 1),
            Plain<TwoKinds>([new() { Add = true }, new() { Bonus = 5 }], AmountOf, Both, command => command.HasBonus)),
        Like("new enum value",
            Plain<OneSize>([new()], (_, _) => 1),
            Plain<TwoSizes>(
                [new(), new() { Size = TwoSizes.Types.Value.Big }], (one, _) => one.Size > 0 ? 5 : 1, Both, one => one.Size > 0)),
        Like("new member of a command",
            Plain<Step>([new() { Amount = 1 }], (step, _) => step.Amount),
            Plain<StepWithExtra>(
                [new() { Amount = 1 }, new() { Amount = 1, Extra = 5 }], (step, _) => step.Amount + step.Extra, Both,
                step => step.HasExtra)),
        Like("new member",
            Counting(CreateTotal),
            Counting((count, level) => CreateNoted(count, hasNote: level >= 2), Both)),
        Like("changed rule",
            Plain<Step>([new() { Amount = 1 }], (step, _) => step.Amount),
            Plain<Step>([new() { Amount = 1 }], (step, level) => step.Amount + (level >= 2 ? 10 : 0), Both)),
        Like("another type",
            Counting(CreateTotal),
            Counting(CreateInTransit, Both),
            Counting((count, _) => new InCents { Cents = 100 * count }, Only2)),
        Like("removed member",
            Counting((count, _) => CreateNoted(count, hasNote: true)),
            Counting((count, level) => CreateNoted(count, hasNote: level < 2), Both),
            Counting(CreateTotal, Only2)),
        Like("deleted command",
            Plain<TwoKinds>([new() { Add = true }, new() { Bonus = 5 }], AmountOf),
            Plain<TwoKinds>([new() { Add = true }], AmountOf, Both),
            Plain<OneKind>([new() { Add = true }], (_, _) => 1, Only2)),
        Like("removed rule",
            Plain<Step>([new() { Amount = 1 }], (step, _) => step.Amount),
            Plain<Step>([new() { Amount = 1 }], (step, level) => step.Amount + (level >= 2 ? 10 : 0), Both),
            Plain<Step>([new() { Amount = 1 }], (step, _) => step.Amount + 10, Only2)),
    ];

    private static DocumentedChange Like(string name, params IRelease[] releases) =>
        DocumentedChanges.Table.Single(change => change.Name == name) with { Name = $"{name}, as protobuf", Releases = releases };

    private static Release<Total, TCommand, Total> Plain<TCommand>(
        TCommand[] commands, Func<TCommand, int, int> getAmount, (int, int)? levels = null, Func<TCommand, bool>? needsLevel2 = null)
        where TCommand : IMessage<TCommand>, new() =>
        new(CreateTotal(0, 1), commands, (total, command, level) => Twice(CreateTotal(total.Count + getAmount(command, level), level)))
        {
            Format = (new ProtobufSerializer<Total>(), new ProtobufSerializer<TCommand>(), new ProtobufSerializer<Total>()),
            GetCount = GetCount,
            Levels = levels ?? (1, 1),
            NeedsLevel2 = needsLevel2 ?? (_ => false),
        };

    private static Release<T, Step, T> Counting<T>(Func<long, int, T> create, (int Min, int Max)? levels = null)
        where T : IMessage<T>, new() =>
        new(create(0, levels?.Min ?? 1), [new() { Amount = 1 }], (state, step, level) => Twice(create(GetCount(state) + 1, level)))
        {
            Format = (new ProtobufSerializer<T>(), new ProtobufSerializer<Step>(), new ProtobufSerializer<T>()),
            GetCount = GetCount,
            Levels = levels ?? (1, 1),
            Upgrade = state => create(GetCount(state), 2),
        };

    private static long GetCount(object message) => message switch
    {
        Total total => total.Count,
        Noted noted => noted.Count,
        InTransit both => both.HasCount ? both.Count : both.Cents / 100,
        _ => ((InCents)message).Cents / 100,
    };

    private static (T, T) Twice<T>(T value) => (value, value);

    private static int AmountOf(TwoKinds command, int level) => command.HasBonus ? command.Bonus : 1;

    private static Total CreateTotal(long count, int level) => new() { Count = count };

    private static Noted CreateNoted(long count, bool hasNote) =>
        hasNote ? new() { Count = count, Note = "note" } : new() { Count = count };

    private static InTransit CreateInTransit(long count, int level) =>
        level >= 2 ? new() { Cents = 100 * count } : new() { Count = count };
}

/// <summary>It throws for unknown fields, as upgrades.md asks.</summary>
internal sealed class ProtobufSerializer<T> : ISerializer<T> where T : IMessage<T>, new()
{
    private static readonly MessageParser<T> Parser = new MessageParser<T>(() => new()).WithDiscardUnknownFields(true);

    public void Serialize(T value, IBufferWriter<byte> writer) => value.WriteTo(writer);

    public T Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var value = Parser.ParseFrom(bytes.Span);
        return value.CalculateSize() == bytes.Length ? value : throw new FormatException("The message has an unknown field");
    }
}
