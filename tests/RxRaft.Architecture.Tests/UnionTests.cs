using System.Collections.Generic;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RxRaft.Architecture;

/// <summary>Unions are closed: no other code can add a case, so a switch expression can name them all.</summary>
public sealed class UnionTests
{
    private const BindingFlags Instance = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly Type[] Core = typeof(Raft).Assembly.GetTypes();

    [Fact]
    public void Core_has_unions() => Assert.Contains(typeof(Role), Core.Where(IsUnion));

    [Fact]
    public void Unions_are_closed() => Findings.None(Core.Where(IsUnion).SelectMany(union => FindOpenings(union, Core)));

    /// <summary>Exceptions and JSON converters can only be written by inheritance, and are no part of the state.</summary>
    [Fact]
    public void Only_cases_of_unions_inherit() => Findings.None(FindOtherInheritance(
        [.. Core.Where(type => !type.IsAssignableTo(typeof(RaftException)) && type != typeof(ClusterIdentityJsonConverter))]));

    [Fact]
    public void Violations_are_found()
    {
        Type[] types = [typeof(Closed), typeof(Closed.Only), typeof(Of<>), typeof(Of<>.Only), typeof(Open),
            typeof(Open.Unsealed), typeof(Outside), typeof(Bare)];

        Assert.Empty(FindOpenings(typeof(Closed), types).Concat(FindOpenings(typeof(Of<>), types)));
        Assert.Equal(
            ["Open is not closed", "Unsealed is not sealed", "Outside is not nested in Open"],
            FindOpenings(typeof(Open), types));
        Assert.Equal(["Bare has no case"], FindOpenings(typeof(Bare), types));
        Assert.Equal(["Closed", "Of`1", "Open", "Bare"], types.Where(IsUnion).Select(type => type.Name));
        Assert.Equal(["Derived inherits List`1", "Loose is neither sealed, nor static, nor a union"],
            FindOtherInheritance([typeof(Closed), typeof(Closed.Only), typeof(Derived), typeof(Loose)]));
    }

    private static bool IsUnion(Type type) => type.IsAbstract && type.GetMethod("<Clone>$", Instance) is not null;

    private static IEnumerable<string> FindOpenings(Type union, IReadOnlyCollection<Type> types)
    {
        string[] openings = union.IsDefined(typeof(IsClosedTypeAttribute), inherit: false) ? [] : [$"{union.Name} is not closed"];
        var cases = types.Where(type => BaseOf(type) == union).ToList();

        return openings
            .Concat(cases.Where(type => !type.IsSealed).Select(type => $"{type.Name} is not sealed"))
            .Concat(cases.Where(type => type.DeclaringType != union).Select(type => $"{type.Name} is not nested in {union.Name}"))
            .Concat(cases.Count == 0 ? [$"{union.Name} has no case"] : []);
    }

    /// <summary>The base type; of a generic one, its definition.</summary>
    private static Type? BaseOf(Type type) =>
        type.BaseType is { IsGenericType: true } generic ? generic.GetGenericTypeDefinition() : type.BaseType;

    private static IEnumerable<string> FindOtherInheritance(IEnumerable<Type> types)
    {
        var classes = types.Where(type => type.IsClass && !type.Name.Contains('<', StringComparison.Ordinal)).ToList();

        return classes.Where(type => type.BaseType != typeof(object) && type.BaseType != typeof(Exception) && !IsUnion(type.BaseType!))
            .Select(type => $"{type.Name} inherits {type.BaseType!.Name}")
            .Concat(classes.Where(type => !type.IsSealed && !IsUnion(type))
                .Select(type => $"{type.Name} is neither sealed, nor static, nor a union"));
    }

    private closed record Closed
    {
        internal sealed record Only : Closed;
    }

    private closed record Of<T>
    {
        internal sealed record Only : Of<T>;
    }

    private abstract record Open
    {
        internal record Unsealed : Open;
    }

    private sealed record Outside : Open;

    private sealed record Further : Open.Unsealed;

    private closed record Bare;

    private sealed class Derived : List<int>;

    private class Loose;

    private sealed class Tight : Loose;
}
