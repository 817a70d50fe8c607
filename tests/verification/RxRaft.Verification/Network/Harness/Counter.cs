using System.Buffers;
using System.IO;
using Google.Protobuf;

namespace RxRaft.Verification.Network;

/// <summary>A number whose serialized form has further bytes: a state, a command or a result of the <see cref="Counter"/>.</summary>
internal sealed record Padded(long Value, int Padding = 0)
{
    /// <summary>The room that its serializer asks for, but does not use.</summary>
    public int SpareBytes { get; init; }
}

/// <summary>Counts commands. A result is the place of its command in the one true order, so linearizability needs no search.</summary>
/// <param name="onApplied">Gets the place and the value of each command, at each node.</param>
internal sealed class Counter(Action<long, long> onApplied) : PlainStateMachine<Padded, Padded, Padded>, ISerializer<Padded>
{
    /// <summary>The values of special commands.</summary>
    public const long Throws = -1, HasLongResult = -2, NeedsLevel2 = -3;

    public static readonly Counter Plain = new((_, _) => { });

    /// <summary>The count, divided by the value of the argument.</summary>
    public static readonly RaftQuery<Padded, Padded, Padded> Divided =
        new("divided", (state, by) => new(state.Value / by.Value)) { ArgumentSerializer = Plain, ResultSerializer = Plain };

    /// <summary>The commands whose place is a multiple of the argument, and the state without padding.</summary>
    public static readonly FeedFilter<Padded, Padded> Multiples =
        new(
            "multiples", (state, of) => new(state.Value - state.Value % Math.Max(1, of.Value)),
            (_, result, of) => ((Padded)result!).Value % of.Value == 0)
        {
            ArgumentSerializer = Plain,
        };

    public int StatePadding { get; init; }

    public int ResultPadding { get; init; }

    public int MinLevel { get; init; } = 1;

    public int MaxLevel { get; init; } = 1;

    public int MinClientLevel { get; init; } = 1;

    public override Padded InitialState => new(0, StatePadding);

    public override int MinFeatureLevel => MinLevel;

    public override int MaxFeatureLevel => MaxLevel;

    public override int MinClientFeatureLevel => MinClientLevel;

    public override ISerializer<Padded> StateFormat => this;

    public override ISerializer<Padded> CommandFormat => this;

    public override ISerializer<Padded> ResultFormat => this;

    public static ByteString Encode(long value, int padding = 0)
    {
        var writer = new ArrayBufferWriter<byte>();
        Plain.Serialize(new(value, padding), writer);
        return UnsafeByteOperations.UnsafeWrap(writer.WrittenMemory);
    }

    public override int GetFeatureLevel(Padded command) => command.Value == NeedsLevel2 ? 2 : 1;

    public override Padded UpgradeState(Padded state, int featureLevel) => state with { Padding = state.Padding + featureLevel - 1 };

    public override (Padded State, Padded Result) Apply(Padded state, Padded command, ApplyContext context)
    {
        if (command.Value == Throws) throw new InvalidDataException("The command is meant to fail");

        var count = state.Value + 1;
        onApplied(count, command.Value);
        return (state with { Value = count }, new(count, command.Value == HasLongResult ? 70_000 : ResultPadding));
    }

    public void Serialize(Padded value, IBufferWriter<byte> writer)
    {
        writer.Write([.. BitConverter.GetBytes(value.Value), .. BitConverter.GetBytes(value.Padding)]);
        writer.GetSpan(value.Padding + value.SpareBytes)[..value.Padding].Fill((byte)~value.Value);
        writer.Advance(value.Padding);
    }

    public Padded Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var value = new Padded(BitConverter.ToInt64(bytes.Span), BitConverter.ToInt32(bytes.Span[8..]));
        var isIntact = bytes.Length == 12 + value.Padding && !bytes.Span[12..].ContainsAnyExcept((byte)~value.Value);
        return isIntact ? value : throw new InvalidDataException("The bytes were damaged");
    }
}
