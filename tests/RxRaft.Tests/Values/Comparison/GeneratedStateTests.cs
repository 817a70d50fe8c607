using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace RxRaft.Tests;

/// <summary>States of generated types are either refused, or behave the same after a restore on a machine with another culture.</summary>
/// <remarks>The behaviour is observed without any code of RxRaft.</remarks>
public sealed class GeneratedStateTests(ITestOutputHelper output)
{
    private const int ValuesPerType = 4;
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly int TypeCount = int.TryParse(Environment.GetEnvironmentVariable("RXRAFT_SEEDS"), out var seeds) ? seeds : 20;
    private static readonly CultureInfo[] Cultures = [new("en-US"), new("et-EE"), new("tr-TR")];

    [Fact]
    public void Accepted_value_behaves_the_same_after_a_restore_and_under_any_culture()
    {
        var check = typeof(GeneratedStateTests).GetMethod(nameof(CountAccepted), BindingFlags.Static | BindingFlags.NonPublic)!;
        var accepted = 0;
        for (var seed = 1; seed <= TypeCount; seed++)
        {
            var type = new GeneratedTypes(new(seed)).Next(depth: 1 + seed % 3);
            accepted += (int)check.MakeGenericMethod(type.Type).Invoke(null, BindingFlags.DoNotWrapExceptions, null, [type, seed], null)!;
        }

        // To refuse everything would pass, too.
        output.WriteLine($"{accepted} of {TypeCount * ValuesPerType} values were accepted");
        Assert.InRange(accepted, TypeCount * ValuesPerType / 4, TypeCount * ValuesPerType - 1);
    }

    private static int CountAccepted<T>(GeneratedType type, int seed)
    {
        var accepted = 0;
        for (var number = 0; number < ValuesPerType; number++)
        {
            T Create() => (T)type.Create(new(seed * ValuesPerType + number))!;

            CultureInfo.CurrentCulture = Cultures[0];
            var machine = new Constant<T>(Create());
            if (IsRefused(machine)) continue;

            accepted++;
            var bytes = new ArrayBufferWriter<byte>();
            machine.StateSerializer.Serialize(machine.InitialState, bytes);
            var expected = Observe(machine.InitialState);
            foreach (var culture in Cultures)
            {
                CultureInfo.CurrentCulture = culture;
                var (restored, replayed) = (Observe(machine.StateSerializer.Deserialize(bytes.WrittenMemory)), Observe(Create()));
                Assert.True(
                    restored == expected && replayed == expected,
                    $"seed {seed}, {type.Text}, {culture}:\noriginal {expected}\nrestored {restored}\nreplayed {replayed}");
            }
        }

        return accepted;
    }

    private static bool IsRefused<T>(Constant<T> machine)
    {
        try
        {
            machine.RequireSerializableState();
            return false;
        }
        catch (ArgumentException refusal)
        {
            Assert.Matches(@": state\b.*: (use|create|declare|add) ", refusal.Message);       // the member, and what to write
            return true;
        }
    }

    private static string Observe(object? value) => value switch
    {
        null => "null",
        string text => $"'{text}'",
        DateTime time => $"{time.Ticks} {time.Kind}",
        DateTimeOffset time => time.ToString("O", CultureInfo.InvariantCulture),
        JsonElement json => json.GetRawText(),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        IEnumerable items => ObserveCollection(items),
        ITuple tuple => $"({string.Join(", ", Enumerable.Range(0, tuple.Length).Select(i => Observe(tuple[i])))})",
        _ => $"{{{string.Join(", ", value.GetType().GetProperties().Select(property => Observe(property.GetValue(value))))}}}",
    };

    private static string ObserveCollection(IEnumerable collection)
    {
        var type = collection.GetType();
        var wrapped = type.GetProperty("Dictionary", Instance) ?? type.GetProperty("Set", Instance);
        if (wrapped is not null) return $"view of {Observe(wrapped.GetValue(collection))}";

        // A program can only test for the classes that it can name.
        while (type.IsGenericType && !type.GetGenericTypeDefinition().IsVisible || !type.IsGenericType && !type.IsArray && !type.IsVisible)
            type = type.BaseType!;

        var items = collection.Cast<object?>().Select(Observe);
        if (Regex.IsMatch(type.Name, "Hash|Frozen|^(Immutable|Concurrent)?Dictionary")) items = items.Order(StringComparer.Ordinal);
        var comparer = type.GetProperty("KeyComparer") ?? type.GetProperty("Comparer");
        return $"{type.Name}[{string.Join(", ", items)}]{(comparer is null ? "" : ObserveComparer(comparer, collection))}";
    }

    /// <summary>What the comparer says about keys determines all future lookups and insertions.</summary>
    private static uint ObserveComparer(PropertyInfo property, object collection)
    {
        var (comparer, contract) = (property.GetValue(collection), property.PropertyType);
        var compare = contract.GetMethod("Compare") ?? contract.GetMethod("Equals")!;
        var keys = GeneratedTypes.GetSamples(contract.GenericTypeArguments[0]);
        var answers =
            from left in keys
            from right in keys
            select Math.Sign(Convert.ToInt32(compare.Invoke(comparer, [left, right]), CultureInfo.InvariantCulture));
        return answers.Aggregate(0U, (hash, answer) => unchecked(hash * 31 + (uint)answer));
    }

    private sealed class Constant<T>(T value) : PlainStateMachine<T, int, int>
    {
        public override T InitialState => value;

        public override (T State, int Result) Apply(T state, int command, ApplyContext context) => (state, 0);
    }
}
