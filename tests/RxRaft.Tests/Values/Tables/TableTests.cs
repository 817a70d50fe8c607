using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using Parcels = RxRaft.Table<int, RxRaft.Tests.Parcel>;

namespace RxRaft.Tests;

/// <summary>What a table refuses, and when two are equal.</summary>
public sealed class TableTests
{
    private static readonly Parcels Two = [Parcel.Of("ada", code: "A").At(1), Parcel.Of("bob", code: "B").At(2)];

    [Fact]
    public void Change_that_changes_nothing_returns_the_same_table()
    {
        Assert.Same(Two, Two.SetItem(1, Two[1]));
        Assert.Same(Two, Two.Add(1, Two[1]));
        Assert.Same(Two, Two.Remove(3));
    }

    [Fact]
    public void Add_refuses_to_replace_a_row()
    {
        AssertRefused("use SetItem", () => Two.Add(1, Parcel.Of("eve")));
        AssertRefused("use SetItem", () => Two.AddRange([Parcel.Of("eve").At(3), Parcel.Of("joe").At(3)]));
    }

    [Fact]
    public void Duplicate_in_a_unique_index_is_refused() =>
        AssertRefused("unique index Parcel.ByCode", () => Two.SetItem(3, Parcel.Of("eve", code: "A")));

    [Fact]
    public void Rows_can_swap_their_unique_values_in_one_change()
    {
        var swapped = Two.SetItems([Two[2].At(1), Two[1].At(2)]);

        Assert.Equal([2, 1], swapped.By(Parcel.ByCode).Keys);
    }

    [Fact]
    public void Row_above_the_limit_is_refused() =>
        AssertRefused("the limit is 1048576", () => Two.SetItem(3, Parcel.Of(new('x', 1 << 20))));

    [Fact]
    public void Row_that_would_lose_its_comparer_is_refused()
    {
        var row = ImmutableSortedSet.Create(Comparer<int>.Create((left, right) => right - left), 1, 2);

        AssertRefused("row has the comparer", () => Table<int, ImmutableSortedSet<int>>.Empty.Add(1, row));
    }

    [Fact]
    public void Row_that_would_lose_a_member_is_refused() =>
        AssertRefused("row.secret is read back with another value", () => Table<int, Secretive>.Empty.Add(1, Secretive.Create(7)));

    [Fact]
    public void Index_that_is_not_deterministic_fails_the_next_change_of_its_row()
    {
        var table = Table<int, Restless>.Empty.Add(1, new(1));

        var failure = Assert.Throws<InvalidOperationException>(() => table.Remove(1));

        Assert.Contains("Restless.ByCall has another value", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Index_of_another_type_is_refused() =>
        AssertRefused("static readonly field of Parcel", () => Two.By(new TableIndex<Parcel, int>(parcel => parcel.Tags.Length)));

    [Fact]
    public void Index_that_is_created_at_each_use_is_refused()
    {
        var failure = Assert.Throws<NotSupportedException>(() => Table<int, Computed>.Empty.Add(1, new(1)));

        Assert.Contains("Computed.ByValue is another index each time", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("<script>")]
    [InlineData("AAAAAAAAAAAA")]
    public void Text_that_is_no_cursor_is_refused(string text) => AssertRefused("no cursor", () => Two.Values.GetPage(1, text));

    [Fact]
    public void Cursor_of_another_index_is_refused() =>
        AssertRefused("no cursor", () => Two.By(Parcel.ByOwner).GetPage(1, Two.By(Parcel.ByCode).GetPage(1).Next));

    [Fact]
    public void Cursor_reaches_no_row_outside_its_range()
    {
        var table = Two.Add(3, Parcel.Of("ada")).Add(4, Parcel.Of("eve"));

        var page = table.By(Parcel.ByOwner, "eve").GetPage(9, table.By(Parcel.ByOwner, "ada").GetPage(1).Next);

        Assert.Equal("eve", Assert.Single(page.Rows).Owner);
    }

    [Fact]
    public void Cursor_continues_after_a_row_that_was_removed() =>
        Assert.Equal([Two[2]], Two.Remove(1).Values.GetPage(9, Two.Values.GetPage(1).Next).Rows);

    [Fact]
    public void Tables_are_equal_if_their_rows_are()
    {
        Assert.True(Table<int, decimal>.Empty.Add(1, 1.5m) == Table<int, decimal>.Empty.Add(1, 1.50m));
        Assert.True(Two.Clear() == []);
        Assert.True(Two != Two.SetItem(2, Parcel.Of("eve")));
        Assert.True(Two != Two.Remove(2).Add(3, Two[2]));
    }

    [Fact]
    public void Rows_get_the_JSON_options_of_their_state_machine()
    {
        var machine = new Safe();

        var (table, _) = machine.Apply(machine.InitialState, new Lock(7), machine.CreateContext());

        Assert.Equal(7, table[1].GetSecret());
        Assert.Equal("""{"1":7}"""u8, machine.StateSerializer.ToBytes(table).Span);
    }

    [Fact]
    public void Table_within_a_row_or_a_message_keeps_its_rows_and_indexes()
    {
        var serializer = new SystemTextJsonSerializer<Table<string, Parcels>>().ForMessages();

        var copy = serializer.Deserialize(serializer.ToBytes(Table<string, Parcels>.Empty.Add("depot", Two)));

        Assert.Equal([2], copy["depot"].By(Parcel.ByOwner, "bob").Keys);
    }

    [Fact]
    public void Index_that_is_declared_outside_its_row_is_named() => Assert.EndsWith(
        ".Stray belongs to no table: move it into Parcel",
        Assert.Single(DeclaredIndex.FindMisplaced(typeof(Parcels), [typeof(Elsewhere<Parcel>)])), StringComparison.Ordinal);

    [Fact]
    public void Empty_table_is_compared_in_the_format_of_the_other_one()
    {
        var stored = TableSnapshots.Read<Parcels>(TableSnapshots.Write(Two));

        var removed = Parcels.Empty.GetChangesSince(stored).Removed;

        Assert.NotSame(Parcels.Empty.Format, stored.Format);
        Assert.Same(stored.Format, removed.Format);
    }

    [Fact]
    public void Misplaced_index_does_not_stop_a_state_without_its_rows() =>
        Assert.Empty(DeclaredIndex.FindMisplaced(typeof(Table<int, string>), [typeof(Elsewhere<Parcel>)]));

    [Fact]
    public void Index_has_the_stored_values_although_the_source_of_the_rows_reuses_a_list()
    {
        List<string> tags = [];

        var posts = Table<int, Post>.Empty.SetItems(Enumerable.Range(0, 3).Select(number =>
        {
            tags.Clear();
            tags.Add($"tag{number}");
            return new Post(tags).At(number);
        }));

        Assert.Equal([0], posts.By(Post.ByTag, "tag0").Keys);
        Assert.Equal([1, 2], posts.Remove(0).By(Post.ByTag).Keys);
    }

    private static void AssertRefused(string cause, Func<object> change) =>
        Assert.Contains(cause, Assert.ThrowsAny<ArgumentException>(change).Message, StringComparison.Ordinal);

    private sealed record Post(IReadOnlyList<string> Tags)
    {
        public static readonly TableIndex<Post, string> ByTag = new(post => post.Tags);
    }

    private sealed class Secretive
    {
        private int secret;

        public static Secretive Create(int value) => new() { secret = value };

        public int GetSecret() => secret;
    }

    private sealed class SecretConverter : JsonConverter<Secretive>
    {
        public override Secretive Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Secretive.Create(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, Secretive value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.GetSecret());
    }

    private sealed class Safe() : RaftStateMachine<Table<int, Secretive>>(new() { Converters = { new SecretConverter() } }, [typeof(Lock)])
    {
        public override Table<int, Secretive> InitialState => [];
    }

    [RaftCommand("lock")]
    private sealed record Lock(int Secret) : ICommand<Table<int, Secretive>, bool>
    {
        public (Table<int, Secretive>, bool) Apply(Table<int, Secretive> state, ApplyContext context) =>
            (state.Add(1, Secretive.Create(Secret)), true);
    }

    private sealed record Restless(int Value)
    {
        public static readonly TableIndex<Restless, int> ByCall = new(_ => calls++);

        private static int calls;
    }

    /// <summary>Generic, so that the nodes of the other tests do not find it.</summary>
    private static class Elsewhere<TRow>
    {
        public static readonly TableIndex<TRow, int> Stray = new(_ => 1);
    }

    private sealed record Computed(int Value)
    {
        public static TableIndex<Computed, int> ByValue => new(row => row.Value);
    }
}
