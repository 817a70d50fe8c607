using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RxRaft;

/// <summary>Converts the rows of one type of table to the entries of its pages, and back. Thread-safe.</summary>
/// <remarks>
/// An entry is the JSON that a dictionary in a state has for the key and the row, and a comma. So the entries of a page are a piece of the
/// state's JSON, and a table is stored exactly as a dictionary is.
/// </remarks>
internal sealed class TableFormat<TKey, TRow> where TKey : notnull
{
    /// <summary>A row is copied and parsed as a whole, and must fit into a frame.</summary>
    public const int MaxRowBytes = 1 << 20;

    private const int MaxSpareBytes = 64 << 10;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, TableFormat<TKey, TRow>> Formats = [];

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Bytes, Utf8JsonWriter Json)? spare;

    private readonly JsonSerializerOptions options;
    private readonly JsonEntries<TKey, TRow> entries;
    private CopyCheck? copyCheck;
    private bool? hasSetsOrMaps;

    private TableFormat(JsonSerializerOptions given)
    {
        options = StateJson.Extend(given, JsonForm.State);
        entries = new(options);
    }

    /// <summary>The format of a table that no state machine has changed or read.</summary>
    public static TableFormat<TKey, TRow> Default => field ??= For(FallbackContracts.ForQueries(FallbackContracts.DefaultOptions));

    public static KeyEncoding Keys => field ??= KeyEncoding.For(typeof(TKey));

    public static DeclaredIndex[] Indexes => field ??= DeclaredIndex.FindAll(typeof(TRow));

    public RowDigests Digests => field ??= new(Contract);

    public TableContent Empty => field ??= new(Rows: default, new PageTree[Indexes.Length], new ulong[Digests.SumCount]);

    public bool HasSetsOrMaps =>
        hasSetsOrMaps ??= Contract.FindAllParts().Any(part => part.Type?.Form is ContractForm.Set or ContractForm.Map);

    /// <summary>The limit for an entry, and for the place of a table in a state. Both together stay within <c>MaxDepth</c>.</summary>
    public int MaxDepth => options.MaxDepth / 2 - 1;

    private ContractType Contract => field ??= ContractReader.ReadMap(typeof(TKey), typeof(TRow), options);

    private JsonEntries<TKey, TRow> Answers => field ??= new(StateJson.Restrict(options, ValueSource.Answer));

    /// <param name="given">The options of a state machine.</param>
    public static TableFormat<TKey, TRow> For(JsonSerializerOptions given) => Formats.GetOrAdd(given, static given => new(given));

    public static byte[] EncodeKey(TKey key) => key is null ? throw new ArgumentNullException(nameof(key)) : Keys.Encode(key);

    /// <summary>Returns the position of an index in <see cref="Indexes"/>.</summary>
    /// <exception cref="ArgumentException">The index is no static member of <typeparamref name="TRow"/>.</exception>
    public static int FindIndex(ITableIndex index)
    {
        ArgumentNullException.ThrowIfNull(index);
        var position = System.Array.FindIndex(Indexes, declared => declared.Definition == index);
        return position >= 0 ? position : throw LoggableMessages.Mark(new ArgumentException(
            $"The table does not have this index: declare it as a static readonly field of {typeof(TRow).GetPlainName()}", nameof(index)));
    }

    /// <summary>Returns the entry of a row.</summary>
    public byte[] Write(TKey key, TRow row)
    {
        using var culture = InvariantScope.Enter();     // a converter may format a number
        var (bytes, json) = spare ?? CreateWriter();
        spare = null;       // a row may contain a table
        var outer = MessageNotes.Exchange(default);
        try
        {
            entries.WriteStart(json, key);
            entries.Write(json, key, row);
            json.Flush();
        }
        finally
        {
            MessageNotes.Exchange(outer);
        }

        byte[] entry = [.. bytes.WrittenSpan[1..], (byte)','];
        bytes.ResetWrittenCount();
        json.Reset();
        if (bytes.Capacity <= MaxSpareBytes) spare = (bytes, json);
        return entry;
    }

    /// <summary>Checks the entry of a row that the application has created.</summary>
    /// <exception cref="ArgumentException">The row is too large or too deep, or would be read back as another one.</exception>
    public void RequireStorable(TKey key, TRow row, byte[] entry)
    {
        if (entry.Length > MaxRowBytes)
            throw Refuse(TextFormat.Invariant($"has {entry.Length} bytes as JSON, and the limit is {MaxRowBytes}: ")
                + "split it into several rows, or store its content elsewhere");

        if (ValueDepth.Exceeds(entry.AsSpan(JsonEntries.IsPair(entry) ? 0 : JsonEntries.GetNameLength(entry))[..^1], MaxDepth))
            throw Refuse($"cannot be stored: {ValueDepth.DescribeExcess(row, "row", MaxDepth)}");

        var check = copyCheck ??= ChooseCopyCheck();
        if (check != CopyCheck.None && FindLoss(new(key, row), entry, check) is { } loss)
            throw Refuse(this == Default && TableScope.Options is null
                ? $"{loss}. If it needs the JSON options of its state machine, call Apply of that, and not of the command"
                : loss);
    }

    /// <summary>Checks an entry from a node, which may run another release, as strictly as any other answer.</summary>
    public void RequireReadable(PageEntry entry)
    {
        using var culture = InvariantScope.Enter();
        Answers.ReadValue(entry.Value.Span[..^1]);
        if (!entry.Key.Span.SequenceEqual(EncodeKey(Answers.ReadKey(entry.Value.Span))))
            throw new InvalidOperationException(
                "The keys of its table have other members, or other numbers of an enum, than at the node: use the same declaration");
    }

    public TKey ReadKey(ReadOnlySpan<byte> entry)
    {
        using var culture = InvariantScope.Enter();
        return entries.ReadKey(entry);
    }

    public TRow ReadRow(ReadOnlySpan<byte> entry) => ReorderedRows.Reorder(ReadStoredRow(entry));

    public KeyValuePair<TKey, TRow> Read(PageEntry entry) => new(ReadKey(entry.Value.Span), ReadRow(entry.Value.Span));

    private static (ArrayBufferWriter<byte>, Utf8JsonWriter) CreateWriter()
    {
        var bytes = new ArrayBufferWriter<byte>();
        return (bytes, new(bytes, new() { MaxDepth = int.MaxValue }));
    }

    private static ArgumentException Refuse(string problem) =>
        LoggableMessages.Mark(new ArgumentException($"A row of the type {typeof(TRow).GetPlainName()} {problem}"));

    private TRow ReadStoredRow(ReadOnlySpan<byte> entry)
    {
        using var culture = InvariantScope.Enter();
        return entries.ReadValue(entry[..^1]);
    }

    /// <remarks>Only a value shows the comparer of a set or a dictionary.</remarks>
    private CopyCheck ChooseCopyCheck()
    {
        if (HasSetsOrMaps) return CopyCheck.Content;

        var ofKey = JsonContractCheck.ChooseCopyCheck(typeof(TKey), options);
        var ofRow = JsonContractCheck.ChooseCopyCheck(typeof(TRow), options);
        return ofKey > ofRow ? ofKey : ofRow;
    }

    private string? FindLoss(KeyValuePair<TKey, TRow> original, byte[] entry, CopyCheck check)
    {
        var copy = KeyValuePair.Create(ReadKey(entry), ReadStoredRow(entry));
        if (!EncodeKey(copy.Key).AsSpan().SequenceEqual(EncodeKey(original.Key)))
            return "has a key that is read back as another one: correct its JsonConverter or its constructor";

        if (check == CopyCheck.EqualsOrContent && ValueDifference.AreDeclaredEqual(original.Value, copy.Value)) return null;

        var (digest, machineDependence, _) = ValueDigest.Inspect(original.Value, "row");
        if (machineDependence is not null) return $"cannot be stored: {machineDependence}";

        return digest == ValueDigest.Compute(copy.Value)
            ? null
            : $"cannot be stored: {ValueDifference.DescribeLoss(original.Value, copy.Value, "row")}";
    }
}
