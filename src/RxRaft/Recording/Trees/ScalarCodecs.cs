using System.Collections.Generic;
using System.Globalization;
using Tree = RxRaft.Proto.Journals.Tree;

namespace RxRaft.Recording;

/// <summary>The codecs of all types that are written as a single text.</summary>
internal static class ScalarCodecs
{
    private static readonly Dictionary<Type, TreeCodec> Codecs = new()
    {
        [typeof(bool)] = new ScalarCodec<bool>(flag => flag ? "true" : "false", bool.Parse),
        [typeof(int)] = CreateNumberCodec(int.Parse),
        [typeof(long)] = CreateNumberCodec(long.Parse),
        [typeof(ulong)] = CreateNumberCodec(ulong.Parse),
        [typeof(UInt128)] = CreateNumberCodec(UInt128.Parse),
        [typeof(double)] = CreateNumberCodec(double.Parse),
        [typeof(string)] = new ScalarCodec<string>(text => text, text => text),
        [typeof(TimeSpan)] = new ScalarCodec<TimeSpan>(
            span => span.Ticks.ToString(CultureInfo.InvariantCulture),
            text => new(long.Parse(text, CultureInfo.InvariantCulture))),
        [typeof(ReadOnlyMemory<byte>)] = new ScalarCodec<ReadOnlyMemory<byte>>(
            bytes => Convert.ToBase64String(bytes.Span), text => Convert.FromBase64String(text)),
    };

    /// <summary>Returns the codec of a type; null if the type is not written as a single text.</summary>
    public static TreeCodec? Find(Type type) => type.IsEnum
        ? new ScalarCodec<Enum>(value => value.ToString("D"), text => (Enum)Enum.Parse(type, text))
        : Codecs.GetValueOrDefault(type);

    private static ScalarCodec<T> CreateNumberCodec<T>(Func<string, IFormatProvider, T> parse) where T : IFormattable =>
        new(
            number => number.ToString(null, CultureInfo.InvariantCulture),
            text => parse(text, CultureInfo.InvariantCulture));
}

/// <summary>Writes a number, text or flag as text.</summary>
internal sealed class ScalarCodec<T>(Func<T, string> format, Func<string, T> parse) : TreeCodec
{
    public override Tree Write(object? value) => new() { Value = format((T)value!) };

    public override object? Read(Tree tree) => parse(tree.Value);
}
