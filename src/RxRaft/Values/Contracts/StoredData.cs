using System.Buffers;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace RxRaft;

/// <summary>The digest of a serialized value, and the feature levels that the value uses according to its contract.</summary>
/// <remarks>
/// Equal data must always have equal digests. So the digest of JSON leaves out members that are null or removed. It includes the order
/// of items only for declared lists, because the order of hash collections varies. For any other format, the digest covers only the
/// frequency of each byte.
/// </remarks>
internal sealed class StoredData : IBufferWriter<byte>
{
    private const int MaxUsualBuffer = 32 << 10;

    private readonly int level;
    private readonly Stack<Scope> outer = [];

    /// <summary>The number of occurrences of each byte; null if the data is known to be JSON.</summary>
    private readonly long[]? frequencies;

    private byte[] buffer = [];
    private int unreadCount;
    private JsonReaderState readerState = new(new() { MaxDepth = int.MaxValue });
    private Scope scope;

    /// <summary>Whether the data is JSON; null before the first byte.</summary>
    /// <remarks>The first byte decides, so that other formats cause no exception, which would stop a debugger each time.</remarks>
    private bool? isJson;

    private StoredData(ContractType type, int level, bool isKnownJson)
    {
        (this.level, scope.Next) = (level, type);
        if (isKnownJson) isJson = true;
        else frequencies = new long[256];
    }

    public ulong Digest => isJson == true ? scope.Digest : StableHash.Compute(MemoryMarshal.AsBytes(frequencies.AsSpan()));

    /// <summary>Like <see cref="Digest"/>, but without the zeros at the end of a fraction, which <c>==</c> ignores too.</summary>
    public ulong ContentDigest => isJson == true ? scope.Content : Digest;

    /// <summary>Whether the value is a result. Then no order counts, nor does a member that is added above the level.</summary>
    private bool IsResult { get; init; }

    /// <summary>The used part that is added at the highest level; null if all used parts exist from level 1.</summary>
    public ContractPart? AddedPart { get; private set; }

    /// <summary>The used command, derived type or enum value that is removed at the lowest level; null if there is none.</summary>
    public ContractPart? RemovedPart { get; private set; }

    /// <param name="type">The contract of the value.</param>
    /// <param name="level">Members that are removed at this level or below do not count.</param>
    public static StoredData Inspect<T>(ISerializer<T> serializer, T value, ContractType type, int level)
    {
        var data = new StoredData(type, level, isKnownJson: serializer is SystemTextJsonSerializer<T>);
        if (serializer is SystemTextJsonSerializer<T> { HasTables: true } json) json.SerializeState(value, data, new TableSums(data));
        else serializer.Serialize(value, data);
        data.Read(isLast: true);
        return data;
    }

    /// <summary>Computes the digest of a result that is written as JSON.</summary>
    /// <remarks>A list may have the order of a hash collection, and a release may fill a new member before its level.</remarks>
    public static ulong ComputeForResult<T>(ISerializer<T> serializer, T result, ContractType type, int level)
    {
        var data = new StoredData(type, level, isKnownJson: true) { IsResult = true };
        serializer.Serialize(result, data);
        data.Read(isLast: true);
        return data.ContentDigest;
    }

    /// <inheritdoc cref="Inspect{T}"/>
    public static StoredData Inspect(ReadOnlySpan<byte> bytes, ContractType type, int level)
    {
        if (type != ContractType.Custom && type.Form != ContractForm.Cases) return InspectJson(bytes, type, level);

        var data = new StoredData(type, level, isKnownJson: false);
        data.Write(bytes);
        data.Read(isLast: true);
        return data;
    }

    /// <inheritdoc cref="Inspect{T}"/>
    public static StoredData InspectJson(ReadOnlySpan<byte> json, ContractType type, int level)
    {
        var data = new StoredData(type, level, isKnownJson: true);
        data.AddAll(json);
        return data;
    }

    /// <summary>Inspects one entry of a map. The digests of the map's entries add up to those of its content.</summary>
    public static StoredData InspectEntry(ReadOnlySpan<byte> entry, ContractType map, int level)
    {
        var data = new StoredData(map, level, isKnownJson: true);
        var isPair = JsonEntries.IsPair(entry);
        data.scope = Open(map, isArray: isPair);
        if (!isPair)
        {
            var name = JsonEntries.ReadName(entry);
            data.BeginMember(Unescape(ref name));
            entry = entry[((int)name.BytesConsumed + 1)..];
        }

        data.AddAll(entry);
        return data;
    }

    /// <summary>Returns a sentence with a remedy if the value uses something that is added above a level; otherwise null.</summary>
    public string? DescribePrematureUse(int activeLevel) => AddedPart is { Levels.Added: var added } part && added > activeLevel
        ? TextFormat.Invariant($"{part.Source} is added at feature level {added}, but is used at level {activeLevel}: ")
            + (part.IsMember ? $"change it from its default {part.Default}" : "use it")
            + TextFormat.Invariant($" only if context.FeatureLevel >= {added}, and not in InitialState")
            + (part.Type?.Kind == nameof(Decimal) ? ". A computed 0.00 is stored differently from 0" : "")
        : null;

    /// <summary>Returns a sentence with a remedy if the value uses something that is removed at a level or below; otherwise null.</summary>
    public string? DescribeUseAfterRemoval(int activeLevel) => RemovedPart is { Levels.Removed: var removed } part && removed <= activeLevel
        ? TextFormat.Invariant($"{part.Source} is removed at feature level {removed}, but is still used: replace it in UpgradeState")
        : null;

    void IBufferWriter<byte>.Advance(int count)
    {
        if (count > 0) isJson ??= buffer[0] is (byte)'{' or (byte)'[';
        if (frequencies is not null)
            foreach (var value in buffer.AsSpan(unreadCount, count)) frequencies[value]++;
        unreadCount += count;
    }

    Memory<byte> IBufferWriter<byte>.GetMemory(int sizeHint) => Reserve(Math.Max(1, sizeHint));

    Span<byte> IBufferWriter<byte>.GetSpan(int sizeHint) => Reserve(Math.Max(1, sizeHint)).Span;

    private Memory<byte> Reserve(int size)
    {
        if (buffer.Length - unreadCount >= size) return buffer.AsMemory(unreadCount);

        // An incomplete token stays unread. The buffer doubles, because a long token would otherwise be scanned again for each write.
        Read(isLast: false);
        var needed = Math.Max(2L * unreadCount + size, Math.Min(2L * buffer.Length, MaxUsualBuffer));
        if (buffer.Length < needed) System.Array.Resize(ref buffer, (int)Math.Min(System.Array.MaxLength, needed));
        return buffer.AsMemory(unreadCount);
    }

    private void AddAll(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, isFinalBlock: true, readerState);
        while (reader.Read()) Add(reader.TokenType, Unescape(ref reader));
    }

    private void Read(bool isLast)
    {
        var reader = new Utf8JsonReader(buffer.AsSpan(0, unreadCount), isLast, readerState);
        try
        {
            while (isJson == true && reader.Read()) Add(reader.TokenType, Unescape(ref reader));
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException && frequencies is not null)
        {
            isJson = false;
        }

        var rest = isJson == true ? buffer.AsSpan((int)reader.BytesConsumed..unreadCount) : [];
        rest.CopyTo(buffer);
        (readerState, unreadCount) = (reader.CurrentState, rest.Length);
    }

    /// <remarks>Which characters are escaped depends on the version of .NET.</remarks>
    private static ReadOnlySpan<byte> Unescape(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped) return reader.ValueSpan;

        try
        {
            var text = new byte[reader.ValueSpan.Length];
            return text.AsSpan(0, reader.CopyString(text));
        }
        catch (InvalidOperationException)
        {
            return reader.ValueSpan;        // a raw JSON value can have half a surrogate pair
        }
    }

    private void Add(JsonTokenType token, ReadOnlySpan<byte> text)
    {
        switch (token)
        {
            case JsonTokenType.PropertyName:
                BeginMember(text);
                break;
            case JsonTokenType.StartObject or JsonTokenType.StartArray:
                outer.Push(scope);
                scope = Open(WithoutNull(scope.Next), isArray: token == JsonTokenType.StartArray);
                break;
            case JsonTokenType.EndObject or JsonTokenType.EndArray:
                var (end, exact, content) = scope.IsLabel ? scope.LastValue : (token, scope.Digest, scope.Content);
                scope = outer.Pop();
                AddValue(end, exact, content);
                break;
            case JsonTokenType.Null when scope.Type?.Form != ContractForm.Map && scope.Name is not null && !scope.HasDefault:
                break;
            default:
                NoteScalar(text);
                var hash = StableHash.Compute(text);
                AddValue(token, hash, token == JsonTokenType.Number && HasTrailingZero(text) ? StableHash.Compute(TrimZeros(text)) : hash);
                break;
        }
    }

    private static bool HasTrailingZero(ReadOnlySpan<byte> number) =>
        number[^1] == '0' && number.Contains((byte)'.') && !number.ContainsAny("eE"u8);

    private static ReadOnlySpan<byte> TrimZeros(ReadOnlySpan<byte> number) => number.TrimEnd((byte)'0').TrimEnd((byte)'.');

    private static ContractType? WithoutNull(ContractType? type) => type?.Form == ContractForm.Nullable ? type.Parts[0].Type : type;

    /// <remarks>An array at a place where the contract declares none contains the failures of a <c>Validation</c>.</remarks>
    private static Scope Open(ContractType? type, bool isArray) => (isArray, type?.Form) switch
    {
        (false, var form) => new() { Type = type, IsLabel = form is ContractForm.List or ContractForm.Set && type!.Declaration is null },
        (_, ContractForm.List or ContractForm.Set) => new() { Next = type!.Parts[0].Type, IsOrdered = type.Form == ContractForm.List },
        (_, ContractForm.Map) => new() { Type = type, Next = type!.Pair },
        _ => new() { Next = type },
    };

    private void BeginMember(ReadOnlySpan<byte> name)
    {
        var (type, hash) = (scope.Type, StableHash.Compute(name));
        var part = type?.Form is ContractForm.Object or ContractForm.Cases ? type.Find(hash) : null;
        scope.Name = hash;
        scope.IsRemoved = part is { IsMember: true } && (part.Levels.Removed <= level || (IsResult && part.Levels.Added > level));
        scope.HasDefault = part?.Default is not null;
        scope.DefaultDigest = part?.FindDefaultDigest(level);
        scope.NamesType = part is null && type?.DiscriminatorHash == hash;
        scope.Next = type?.Form switch
        {
            ContractForm.Map => type.Parts[1].Type,
            ContractForm.List or ContractForm.Set => type,      // the name is a CollectionLabel
            _ => scope.IsRemoved ? null : part?.Type,
        };
        if (!scope.IsRemoved) Note(part);
        if (type?.Form == ContractForm.Map) NoteEnum(type.Parts[0].Type, name);
    }

    private void NoteScalar(ReadOnlySpan<byte> text)
    {
        if (scope is { Type.Form: ContractForm.Map, Name: null })
        {
            (scope.Next, scope.IsLabel) = (scope.Type, scope.Type.Declaration is null);        // the text is a CollectionLabel
        }
        else if (scope.NamesType)
        {
            var derived = scope.Type!.Find($"{scope.Type.Discriminator}={Encoding.UTF8.GetString(text)}");
            Note(derived);
            scope.Type = derived?.Type;
        }
        else
        {
            NoteEnum(WithoutNull(scope.Next), text);
        }
    }

    private void NoteEnum(ContractType? type, ReadOnlySpan<byte> names)
    {
        if (type is not { Form: ContractForm.Enum, HighestLevel: > 1 }) return;

        Note(type.Find(StableHash.Compute(names)));
        foreach (var flag in names.Split(", "u8)) Note(type.Find(StableHash.Compute(names[flag])));
    }

    private void Note(ContractPart? part)
    {
        if (part?.Levels.Added > (AddedPart?.Levels.Added ?? 1)) AddedPart = part;
        if (part is { IsMember: false } && part.Levels.Removed < (RemovedPart?.Levels.Removed ?? int.MaxValue)) RemovedPart = part;
    }

    private void AddValue(JsonTokenType token, ulong exact, ulong content)
    {
        if (scope.IsRemoved) return;

        // The release that deletes a removed member leaves out a value that differs from its default only in that member.
        var value = StableHash.Add((ulong)token, exact);
        if (scope.DefaultDigest is { } omitted && omitted == ValueDigest.AddItem(0, StableHash.Add(0, value), isOrdered: false)) return;

        var name = scope.Name ?? 0;
        var namedContent = StableHash.Add(name, StableHash.Add((ulong)token, content));
        scope.LastValue = (token, exact, content);
        scope.Digest = ValueDigest.AddItem(scope.Digest, StableHash.Add(name, value), scope.IsOrdered);
        scope.Content = ValueDigest.AddItem(scope.Content, namedContent, scope.IsOrdered && !IsResult);
    }

    /// <summary>Takes the sums that a table has kept, in place of its entries.</summary>
    private sealed class TableSums(StoredData data) : TableSink
    {
        public override void Write(Utf8JsonWriter writer, ITable table)
        {
            var hasPairs = HasPairs(table);
            WriteStart(writer, hasPairs);
            writer.Flush();
            data.Read(isLast: false);
            (data.scope.Digest, data.scope.Content, var usedParts) = table.Digests.Read(table.Content.Sums, data.level);
            foreach (var part in data.scope.Type is null ? [] : usedParts) data.Note(part);
            WriteEnd(writer, hasPairs);
        }
    }

    /// <summary>An object or array that is open, or the whole document.</summary>
    private struct Scope
    {
        /// <summary>The type of the open object or map; null if it is unknown.</summary>
        public ContractType? Type;

        /// <summary>The type of the next value; null if it is unknown.</summary>
        public ContractType? Next;

        /// <summary>The hash of the name of the member that is being read; null in an array.</summary>
        public ulong? Name;

        /// <summary>Whether that member is removed, and so is left out of the digest.</summary>
        public bool IsRemoved;

        /// <summary>Whether that member is left out at a default, so that a null differs from its absence.</summary>
        public bool HasDefault;

        /// <summary>See <see cref="ContractPart.FindDefaultDigest"/>.</summary>
        public ulong? DefaultDigest;

        /// <summary>Whether the value of that member names a derived type.</summary>
        public bool NamesType;

        /// <summary>Whether it only wraps a collection with its class. Then only its last value counts.</summary>
        public bool IsLabel;

        public (JsonTokenType Token, ulong Exact, ulong Content) LastValue;

        public bool IsOrdered;

        public ulong Digest;

        public ulong Content;
    }
}
