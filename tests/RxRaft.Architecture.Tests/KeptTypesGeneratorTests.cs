using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RxRaft.Generators;

namespace RxRaft.Architecture;

/// <summary>What the generator tells the native compiler. That ignores a wrong name, so each test also loads all named types.</summary>
public sealed class KeptTypesGeneratorTests
{
    private static readonly MetadataReference[] References = [.. LayerTests.GetReferences()];

    [Theory]
    [InlineData("record State(ImmutableList<Item[]> Items); struct Item;", "Item")]
    [InlineData("class State { readonly Hidden hidden; class Hidden; }", "Hidden")]
    [InlineData("class State(Item item) { public string Text => $\"{item}\"; } class Item;", "Item")]
    [InlineData("abstract record State; abstract record Middle : State; record Case : Middle;", "Case")]
    [InlineData("record State(Result<int> Value); abstract record Result<T>; record Ok<T> : Result<T>;", "Ok`1")]
    [InlineData("record State(Result<int> Value); abstract record Result<T> { record Ok : Result<T>; }", "Ok")]
    [InlineData("record State(Payment Value); union Payment(Card, int); record Card;", "Card")]
    [InlineData("record State : Base; record Base { Item item; } class Item;", "Item")]
    [InlineData("record State(Outer<int>.Inner Value); class Outer<T> { public class Inner; }", "Inner")]
    [InlineData("record State(@class.Item Value); namespace @class { record Item; }", "Item")]
    [InlineData("abstract record State; file record Case(Item Value) : State; class Item;", "Item")]
    [InlineData("record State((int, int, int, int, int, int, int, DateOnly? Day) Value);", "DateOnly")]
    [InlineData("record State(Outbox<int> Mails);", "OutboxItem`1")]
    [InlineData("record State(Growing<int> Value); record Growing<T>(Growing<T[]> Next);", "Growing`1")]
    public void Types_within_a_state_are_kept(string declarations, string expected) => Assert.Contains(expected, FindKept(declarations));

    [Theory]
    [InlineData("ImmutableDictionary<string, long>", "DictionaryConverter`3")]
    [InlineData("IReadOnlyList<int>", "SequenceConverter`2")]
    [InlineData("ImmutableSortedSet<(int, string)>", "KeyComparers`1")]
    [InlineData("(Option<int>, Seq<int>, Arr<int>, Lst<int>, Set<int>, Set<OrdInt, int>, LanguageExt.HashSet<int>)", "SetConverter`2")]
    [InlineData("(Map<int, int>, Map<OrdInt, int, int>, HashMap<int, int>)", "MapConverter`3")]
    public void Collection_gets_its_generic_code(string type, string expected) =>
        Assert.Contains(expected, FindKept($"record State({type} Items);"));

    [Theory]
    [InlineData("record State(Phase? Value); enum Phase { Open }")]
    [InlineData("record State(DayOfWeek Value);")]
    public void Enum_gets_its_converter(string declarations) => Assert.Contains("Converter`1", FindKept(declarations));

    [Fact]
    public void Compared_value_is_kept() => Assert.Contains(
        "Selection", FindKept("record State; record Selection;", "public override object GetComparedValue(State _) => new Selection();"));

    [Fact]
    public void Unrelated_type_is_not_kept() => Assert.Equal(["State"], FindKept("record State; record Other(State State);"));

    private static List<string> FindKept(string declarations, string members = "")
    {
        var source = CSharpSyntaxTree.ParseText($$"""
            using System; using System.Collections.Generic; using System.Collections.Immutable;
            using LanguageExt; using LanguageExt.ClassInstances; using RxRaft;
            abstract class Machine : RaftStateMachine<State> { {{members}} }
            {{declarations}}
            """, path: "Machine.cs");
        var original = CSharpCompilation.Create("Application", [source], References, new(OutputKind.DynamicallyLinkedLibrary));
        CSharpGeneratorDriver.Create(new KeptTypesGenerator())
            .RunGeneratorsAndUpdateCompilation(original, out var generated, out var problems);
        Assert.Empty(problems);

        using var image = new MemoryStream();
        Assert.DoesNotContain(generated.Emit(image).Diagnostics, problem => problem.Severity == DiagnosticSeverity.Error);
        image.Position = 0;
        var context = new AssemblyLoadContext(name: null);
        context.LoadFromStream(image);
        using var scope = context.EnterContextualReflection();
        return [.. generated.SyntaxTrees.Last().GetRoot().DescendantNodes().OfType<LiteralExpressionSyntax>()
            .Select(name => Type.GetType(name.Token.ValueText, throwOnError: true, ignoreCase: false)!.Name)];
    }
}
