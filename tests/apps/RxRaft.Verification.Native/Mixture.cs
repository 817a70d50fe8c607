using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt;
using LanguageExt.Common;

namespace RxRaft.Verification.Native;

internal enum Colour : byte { Red, Green }

internal readonly record struct Cell(int Row, Colour Colour) : IComparable<Cell>
{
    public int CompareTo(Cell other) => (Row, Colour).CompareTo((other.Row, other.Colour));
}

[JsonDerivedType(typeof(Circle), "circle"), JsonDerivedType(typeof(Square), "square")]
internal abstract record Shape(Guid Id);

internal sealed record Circle(Guid Id, [property: JsonPropertyName("r")] decimal Radius) : Shape(Id)
{
    [JsonIgnore]
    public int Process { get; } = Environment.ProcessId;

    [field: NonSerialized]
    internal long CreatedAt { get; } = Environment.TickCount64;
}

/// <summary>No code creates one, but it belongs to the schema.</summary>
internal sealed record Square(Guid Id, DateOnly Day) : Shape(Id);

/// <summary>The results of LanguageExt, and a dictionary with typed keys.</summary>
internal sealed record Outcomes(
    Either<Cell, short> Either, Fin<Cell> Fin, Validation<Colour, float> Validation, Error Error, ImmutableDictionary<Cell, long> ByCell)
{
    public static Outcomes Create(int number)
    {
        var cell = new Cell(number, Colour.Green);
        var errors = Error.Many(Error.New(409, "sold"), Error.New(new FormatException("outer", new TimeoutException("inner"))));
        var byCell = ImmutableDictionary<Cell, long>.Empty.Add(cell, number);
        return int.IsEvenInteger(number)
            ? new(cell, new Overdrawn(number), Colour.Green, errors, byCell)
            : new((short)number, cell, number / 2f, errors, byCell);
    }
}

/// <summary>The kinds of members that RxRaft restores or compares by reflection.</summary>
internal sealed record Mixture(
    ImmutableDictionary<string, long> IgnoringCase, ImmutableSortedDictionary<string, Shape> Sorted, ImmutableSortedSet<Cell> Cells,
    IReadOnlyList<int> BehindInterface, IEnumerable<string> Expression, IReadOnlyDictionary<string, long> View, FrozenSet<string> Frozen,
    ImmutableArray<double> Array, ReadOnlyMemory<int> Memory, Map<Cell, string> Map, HashMap<string, long> HashMap, Seq<Cell> Seq,
    Set<int> Set, Lst<string> List, Option<Shape> Last, (int Count, Cell Cell, DateTimeOffset? At) Tuple, JsonElement? Json, Uri? Link,
    Outcomes Outcomes)
{
    public static readonly Mixture Empty = new(
        ImmutableDictionary.Create<string, long>(StringComparer.OrdinalIgnoreCase),
        ImmutableSortedDictionary.Create<string, Shape>(StringComparer.Ordinal), [], [], [], ImmutableDictionary<string, long>.Empty,
        [], [], default, [], [], [], [], [], default, default, null, null, Outcomes.Create(0));

    public Mixture Add(int number, DateTimeOffset now)
    {
        var (name, cell) = ($"Name{number}", new Cell(number, (Colour)(number % 2)));
        var circle = new Circle(new(number, 0, 0, new byte[8]), number * 1.50m);
        var counts = IgnoringCase.SetItem(name, IgnoringCase.GetValueOrDefault(name.ToUpperInvariant()) + 1);
        return new(
            counts, Sorted.SetItem(name, circle), Cells.Add(cell), ImmutableList.Create(number), [name, name], counts.AsReadOnly(),
            counts.Keys.ToFrozenSet(StringComparer.OrdinalIgnoreCase), [number / 3.0], new[] { number }, Map.AddOrUpdate(cell, name),
            HashMap.AddOrUpdate(name, number), Seq.Take(3).Add(cell), Set.TryAdd(number), Prelude.List(name), circle,
            (Tuple.Count + 1, cell, now), JsonElement.Parse($$"""{"a":[{{number}}]}"""), new($"https://example.org/{number}"),
            Outcomes.Create(number));
    }
}
