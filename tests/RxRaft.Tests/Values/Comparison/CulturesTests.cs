using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text.Json.Serialization;
using System.Threading.Tasks;
using LanguageExt.ClassInstances;

namespace RxRaft.Tests;

/// <summary>A node does not start with a state that would behave differently on a machine with another culture.</summary>
public sealed class CulturesTests
{
    private const string ByCulture = "by culture, which differs between machines: ";

    [Fact]
    public void These_tests_run_with_ICU() => Assert.True(StringComparer.InvariantCulture.Compare("a", "B") < 0);

    [Fact]
    public void Map_of_strings_is_refused_by_its_type_with_the_replacement() => Assert.EndsWith(
        $"state.Value[] compares its keys {ByCulture}use an ImmutableSortedDictionary with StringComparer.Ordinal",
        Start(new Box<Map<string, int>[]>([])),
        StringComparison.Ordinal);

    [Fact]
    public void Set_of_strings_is_refused_in_a_command_but_not_in_a_result()
    {
        Assert.Contains("(command as set).Value compares its keys", Start<int, Set<string>, int>(0), StringComparison.Ordinal);
        Assert.Null(Start<int, int, Set<string>>(0));
    }

    [Fact]
    public void Comparers_of_cultures_are_refused() => Assert.All(
        [
            Comparer<string>.Default, StringComparer.CurrentCulture, StringComparer.InvariantCultureIgnoreCase,
            StringComparer.Create(CultureInfo.InvariantCulture, CompareOptions.NumericOrdering),
            (IComparer<string>)Comparer<string>.Create((left, right) => StringComparer.InvariantCulture.Compare(right, left)),
        ],
        comparer => Assert.EndsWith(
            $"state.Value compares its keys {ByCulture}create the ImmutableSortedSet with StringComparer.Ordinal",
            Start(new Box<ImmutableSortedSet<string>>(ImmutableSortedSet.Create(comparer))),
            StringComparison.Ordinal));

    [Fact]
    public void Hash_table_of_a_culture_is_refused_behind_a_read_only_view() => Assert.Contains(
        ByCulture,
        Start<IReadOnlyDictionary<string, int>>(new Dictionary<string, int>(StringComparer.CurrentCultureIgnoreCase).AsReadOnly()),
        StringComparison.Ordinal);

    [Fact]
    public void Keys_that_contain_strings_are_refused_if_they_compare_them_by_culture() => Assert.All(
        [
            Start(ImmutableSortedSet<(int, string)>.Empty), Start(Set<Option<string>>()), Start(Map<CarelessKey, int>()),
            Start(Set<(int, CarelessKey)>()), Start(default(Set<OrdStringCurrentCulture, string>)), Start(new Names()),
        ],
        message => Assert.Contains(ByCulture, message, StringComparison.Ordinal));

    [Fact]
    public void Keys_with_strings_and_without_an_order_are_told_to_get_one() =>
        Assert.Contains("has keys without an order (Seat)", Start(ImmutableSortedSet<Seat>.Empty), StringComparison.Ordinal);

    [Fact]
    public void Keys_that_cannot_be_made_up_are_refused_when_a_culture_decides_their_order()
    {
        Route[] routes = [new(["a", "b"]), new(["a", "C"])];
        Owner[] owners = [new User("a"), new User("B")];

        Assert.All(
            [
                Start(routes.ToImmutableSortedSet()), Start(toMap(routes.Select(route => (route, 1)))),
                Start(owners.ToImmutableSortedSet()), Start(toSet(owners.Select(owner => (1, owner)))),
            ],
            message => Assert.Contains(ByCulture, message, StringComparison.Ordinal));
    }

    [Fact]
    public void Keys_that_are_compared_ordinally_are_accepted() => Assert.All(
        [
            Start(Map<OrdinalKey, int>()), Start(ImmutableSortedSet<(int, OrdinalKey)>.Empty), Start(HashMap<(string, int), int>()),
            Start(default(Map<OrdStringOrdinal, string, int>)), Start(ImmutableHashSet<CarelessKey>.Empty),
            Start(ImmutableSortedSet.Create<string>(StringComparer.OrdinalIgnoreCase)), Start(toSet<OrdinalKey>([new("a"), new("B")])),
        ],
        Assert.Null);

    [Fact]
    public void Local_time_is_stored() => Assert.Null(Start(new Box<DateTime>(new(2027, 3, 1, 0, 0, 0, DateTimeKind.Local))));

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Snapshot_and_log_give_the_same_state_with_and_without_ICU_under_any_culture_and_time_zone()
    {
        using var directory = new TemporaryDirectory();

        var written = await RunReplica(directory.Path, "et_EE", "Asia/Tokyo", hasIcu: true);
        var small = await RunReplica(directory.Path, "C", "UTC", hasIcu: false);
        var turkish = await RunReplica(directory.Path, "tr_TR", "America/New_York", hasIcu: true);

        Assert.Equal(("a B z t, UTC+9", "B a t z, UTC+0", "a B t z, UTC-5"), (written.Machine, small.Machine, turkish.Machine));
        Assert.StartsWith("Backup", written.State, StringComparison.Ordinal);
        Assert.Equal([written.State, written.State], [small.State, turkish.State]);
    }

    /// <returns>What the process says about its machine, and about its state.</returns>
    private static async Task<(string Machine, string State)> RunReplica(string directory, string language, string zone, bool hasIcu)
    {
        var output = await Programs.Dotnet(Path.Combine(AppContext.BaseDirectory, "RxRaft.Verification.Node.dll"), "replica", directory)
            .WithEnvironmentVariables(variables => variables
                .Set("LC_ALL", language)
                .Set("TZ", zone)
                .Set("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", hasIcu ? "0" : "1"))
            .RunAsync();
        var lines = output.Split('\n', 2, StringSplitOptions.TrimEntries);
        return (lines[0], lines[1]);
    }

    private static string? Start<TState>(TState initial) => Start<TState, int, int>(initial);

    /// <returns>The error; null if a node would start.</returns>
    private static string? Start<TState, TCommand, TResult>(TState initial) =>
        Xunit.Record.Exception(new ConstantStateMachine<TState, TCommand, TResult>(() => initial).RequireSerializableState)?.Message
            .Replace(" (Parameter 'stateMachine')", "", StringComparison.Ordinal);

    private sealed record Box<T>(T Value);

    private sealed record Seat(string Row, int Number);

    private sealed class Names : SortedSet<string>;

    /// <summary>Its second string is compared by the current culture, and only if the first ones are equal.</summary>
    private sealed record CarelessKey(string Tenant, string Name) : IComparable<CarelessKey>
    {
        public int CompareTo(CarelessKey? other) =>
            Tenant != other!.Tenant ? string.CompareOrdinal(Tenant, other.Tenant) : Comparer<string>.Default.Compare(Name, other.Name);
    }

    private sealed record Route(string[] Parts) : IComparable<Route>
    {
        public int CompareTo(Route? other) => Parts.Zip(other!.Parts, Comparer<string>.Default.Compare).FirstOrDefault(order => order != 0);
    }

    [JsonDerivedType(typeof(User), "user")]
    private abstract record Owner(string Name) : IComparable<Owner>
    {
        public int CompareTo(Owner? other) => Comparer<string>.Default.Compare(Name, other!.Name);
    }

    private sealed record User(string Name) : Owner(Name);

    private readonly record struct OrdinalKey(string Name) : IComparable<OrdinalKey>
    {
        public int CompareTo(OrdinalKey other) => string.CompareOrdinal(Name, other.Name);
    }
}
