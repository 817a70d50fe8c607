using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using LanguageExt;
using LanguageExt.TypeClasses;

namespace RxRaft.Verification.Native;

/// <summary>States with which a node must not start. A native program must find each fault that one with a JIT compiler finds.</summary>
internal static class Refusals
{
    /// <returns>The number of faults that were not found.</returns>
    public static int Check()
    {
        new Ledger(version: 1).RequireValid();      // a good state, with structs
        List<bool> results =
        [
            IsRefused(Keep(ImmutableList<Counter>.Empty), "state.Value[].Count has a setter"),
            IsRefused(Keep(ImmutableList<WithHiddenList>.Empty), "state.Value[].history.Items has the type List"),
            IsRefused(Keep(Forgetful.Create(1), allowsMutableTypes: true), "state.Value.amount is read back with another value"),
            IsRefused(Keep(ImmutableList<Animal>.Empty), "can have the type Dog, which is not listed"),
            IsRefused(Keep(ImmutableSortedSet.Create<string>(StringComparer.InvariantCulture)), "compares its keys by culture"),
            IsRefused(Keep(ImmutableSortedSet<Surname>.Empty), "compares the strings in its keys (Surname) by culture"),
            IsRefused(Keep(Map<string, string>.Empty), "compares its keys by culture"),
            IsRefused(Keep(ImmutableHashSet.Create<string>(ReferenceEqualityComparer.Instance)), nameof(ReferenceEqualityComparer)),
            IsRefused(new Constant<(int, DateTime)>(() => (Random.Shared.Next(), default)), "a different state.Value.Item1 each time"),
        ];
        if (!RuntimeFeature.IsDynamicCodeSupported)
            results.AddRange(
                IsRefused(new WithUnlistedType(), "add [JsonSerializable(typeof(Unlisted))]"),
                IsRefused(Keep(""), "add [JsonSerializable(typeof(Box<String>))]"),
                IsRefused(Keep(Set<Rank>.Empty), "as in Set<OrdRank, Rank>"),
                IsRefused(new WithAnonymousType(), "anonymous type"),
                IsRefused(
                    () => new RaftQuery<string, Unlisted[]>("all", _ => []).RequireSerializable(QuerySerializers.Of(Keep(0))),
                    "[JsonSerializable(typeof(Unlisted[]))]"));

        Console.WriteLine($"{results.Count(isRefused => isRefused)} of {results.Count} faults were refused");
        return results.Count(isRefused => !isRefused);
    }

    private static Constant<T> Keep<T>(T value, bool allowsMutableTypes = false) => new(() => value, allowsMutableTypes);

    private static bool IsRefused<T>(Constant<T> stateMachine, string cause)
    {
        var cluster = ClusterConfiguration.Of(1);
        var (transport, storage) = (new InMemoryNetwork(cluster).Connect(new(1)), new InMemoryStorage());
        var options = new RaftNodeOptions { Id = new(1), InitialConfiguration = cluster, Transport = transport, Storage = storage };
        return IsRefused(() => RaftNode.Start(options, stateMachine), cause);
    }

    private static bool IsRefused(Action start, string cause)
    {
        var message = "It has started";
        try
        {
            start();
        }
        catch (ArgumentException refusal)
        {
            message = refusal.Message;
        }

        var isRefused = message.Contains(cause, StringComparison.Ordinal);
        Console.WriteLine(isRefused ? $"refused: {cause}" : $"FAILED: expected '{cause}': {message}");
        return isRefused;
    }

    private class Constant<T>(Func<T> create, bool allowsMutableTypes = false) : RaftStateMachine<Box<T>>(RefusalJson.Default.Options)
    {
        public override Box<T> InitialState => new(create());

        public override bool AllowsMutableTypes => allowsMutableTypes;
    }

    /// <summary>The generator keeps all types that a state or a command declares, but it cannot see this one.</summary>
    private sealed class WithUnlistedType() : Constant<(int, DateTime)>(() => default)
    {
        private readonly object compared = new Unlisted(1);

        public override object GetComparedValue(Box<(int, DateTime)> state) => compared;
    }

    private sealed class WithAnonymousType() : Constant<(int, DateTime)>(() => default)
    {
        public override object GetComparedValue(Box<(int, DateTime)> state) => new { state.Value.Item1 };
    }
}

internal sealed record Box<T>(T Value);

/// <summary>The command of all these state machines, since each needs one.</summary>
[RaftCommand("touch")]
internal sealed record Touch : ITouch<ImmutableList<Counter>>, ITouch<ImmutableList<WithHiddenList>>, ITouch<Forgetful>,
    ITouch<ImmutableList<Animal>>, ITouch<ImmutableSortedSet<string>>,
    ITouch<ImmutableSortedSet<Surname>>, ITouch<Map<string, string>>, ITouch<ImmutableHashSet<string>>, ITouch<(int, DateTime)>,
    ITouch<string>, ITouch<Set<Rank>>, ITouch<int>;

internal interface ITouch<T> : ICommand<Box<T>, int>
{
    (Box<T>, int) ICommand<Box<T>, int>.Apply(Box<T> state, ApplyContext context) => (state, 0);
}

internal sealed record Unlisted(int Number);

internal sealed record Rank(int Number);

internal readonly struct OrdRank : Ord<Rank>
{
    public int Compare(Rank x, Rank y) => y.Number.CompareTo(x.Number);

    public bool Equals(Rank x, Rank y) => x == y;

    public int GetHashCode(Rank x) => x.Number;

    public Task<int> CompareAsync(Rank x, Rank y) => Task.FromResult(Compare(x, y));

    public Task<bool> EqualsAsync(Rank x, Rank y) => Task.FromResult(x == y);

    public Task<int> GetHashCodeAsync(Rank x) => Task.FromResult(x.Number);
}

internal sealed class Counter
{
    public int Count { get; set; }
}

internal sealed class WithHiddenList
{
    private readonly History history = new([]);

    public int Count => history.Items.Count;

    private sealed record History(List<int> Items);
}

/// <summary>Loses its amount in JSON, but only a comparison of two values can show that.</summary>
internal sealed class Forgetful
{
    private long amount;

    public string Name { get; init; } = "";

    public static Forgetful Create(long amount) => new() { amount = amount };

    public override string ToString() => $"{Name} {amount}";
}

[JsonDerivedType(typeof(Cat), "cat")]
internal abstract record Animal;

internal sealed record Cat : Animal;

internal sealed record Dog : Animal;

internal readonly record struct Surname(string Text) : IComparable<Surname>
{
    public int CompareTo(Surname other) => Comparer<string>.Default.Compare(Text, other.Text);
}

[JsonSerializable(typeof(Box<ImmutableList<Counter>>))]
[JsonSerializable(typeof(Box<ImmutableList<WithHiddenList>>))]
[JsonSerializable(typeof(Box<Forgetful>))]
[JsonSerializable(typeof(Touch))]
[JsonSerializable(typeof(Box<ImmutableList<Animal>>))]
[JsonSerializable(typeof(Box<ImmutableSortedSet<string>>))]
[JsonSerializable(typeof(Box<ImmutableSortedSet<Surname>>))]
[JsonSerializable(typeof(Box<Map<string, string>>))]
[JsonSerializable(typeof(Box<ImmutableHashSet<string>>))]
[JsonSerializable(typeof(Box<(int, DateTime)>))]
[JsonSerializable(typeof(Box<Set<Rank>>))]
internal sealed partial class RefusalJson : JsonSerializerContext;
