using System.Collections.Generic;
using System.Linq;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace RxRaft.Architecture;

/// <summary>A reducer outside the core is pure too. <see cref="PurityTests"/> covers the whole core, so the search stops there.</summary>
public sealed class ReducerPurityTests
{
    private const BindingFlags All =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Assembly[] Assemblies =
    [
        typeof(ReducerPurityTests).Assembly,
        .. Repository.ShippedAssemblies.Select(Assembly.Load)
            .Where(library => library != typeof(Raft).Assembly),
    ];

    private static readonly Regex World = new(string.Join('|',
        @"^System\.(Threading|Timers|IO|Net|Reactive|Security|Collections\.Concurrent)\.",
        @"^System\.(Console|AppContext|DateTime|TimeProvider|Random|Diagnostics\.Stopwatch)\.",
        @"^System\.Environment\.(?!get_CurrentManagedThreadId)",        // iterators use that
        @"^System\.(DateTimeOffset\.get_(Utc)?Now|Guid\.(NewGuid|Create))",
        @"^Microsoft\.Extensions\."));

    private static readonly Regex MutableCollection = new(@"^System\.Collections\.Generic\.(?!I[A-Z]|KeyValuePair|\w*Comparer)");

    private static readonly Dictionary<short, OpCode> Instructions =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    /// <summary>Each has the types of the state, the inputs and the effects.</summary>
    private static IEnumerable<Type[]> Reducers =>
        from type in Assemblies.Skip(1).SelectMany(library => library.GetTypes())
        from contract in type.GetInterfaces()
        where contract.Name == "IReducer`3"
        select contract.GetGenericArguments();

    [Fact]
    public void Search_finds_the_reducer_of_the_outbox() => Assert.Contains(Reducers, types => types[0].Name == "OutboxSchedule`1");

    [Fact]
    public void States_inputs_and_effects_are_immutable_data() => Findings.None(Reducers.SelectMany(FindMutableData));

    [Fact]
    public void State_stores_no_effect() => Findings.None(Reducers.SelectMany(types => FindStoredEffects(types[0], types[2])));

    [Fact]
    public void Step_reaches_no_clock_thread_or_random_number() => Findings.None(Reducers.SelectMany(types => FindWorld(types[0])));

    [Fact]
    public void Violations_are_found()
    {
        Assert.Equal(
            ["Impure.<Callback>k__BackingField", "Impure.<Items>k__BackingField", "Part.<Count>k__BackingField"],
            FindMutableData([typeof(Impure)]).Order(StringComparer.Ordinal));
        Assert.Equal(["Impure.<Items>k__BackingField"], FindStoredEffects(typeof(Impure), effect: typeof(Part)));
        Assert.Equal(["Part.ReadClock uses System.Environment.get_TickCount64"], FindWorld(typeof(Impure)));
    }

    private static IEnumerable<string> FindMutableData(Type[] roots) =>
        from field in FindFields(roots)
        where !(field.IsInitOnly || field.IsLiteral) || (!field.IsStatic && Flatten(field.FieldType).Any(IsNoData))
        select $"{field.DeclaringType!.Name}.{field.Name}";

    private static bool IsNoData(Type type) =>
        type.IsSubclassOf(typeof(Delegate)) || MutableCollection.IsMatch(GetName(type)) || World.IsMatch($"{GetName(type)}.");

    private static IEnumerable<string> FindStoredEffects(Type state, Type effect) =>
        from field in FindFields([state])
        where !field.IsStatic && Flatten(field.FieldType).Contains(Flatten(effect).First())
        select $"{field.DeclaringType!.Name}.{field.Name}";

    /// <summary>The fields of some types, of the cases of their unions, and of all our types that they contain.</summary>
    private static IEnumerable<FieldInfo> FindFields(Type[] roots) =>
        Reach(roots.SelectMany(Flatten).Where(IsOurs), type => type.GetFields(All)
                .SelectMany(field => Flatten(field.FieldType))
                .Concat(type.GetNestedTypes(All).Where(nested => nested.BaseType is { } parent && Flatten(parent).First() == type))
                .Where(IsOurs))
            .Where(type => !type.IsEnum)
            .SelectMany(type => type.GetFields(All));

    private static IEnumerable<string> FindWorld(Type state) =>
        from method in Reach(GetMethods(state), method => GetCalls(method).SelectMany(GetTargets))
        from called in GetCalls(method)
        let name = $"{GetName(called.DeclaringType!)}.{called.Name}"
        where World.IsMatch(name)
        select $"{method.DeclaringType!.Name}.{method.Name} uses {name}";

    /// <remarks>No instruction calls the body of an iterator, so a call into a generated class reaches all of it.</remarks>
    private static IEnumerable<MethodBase> GetTargets(MethodBase called) => called.DeclaringType is not { } type || !IsOurs(type) ? []
        : called.IsConstructor && type.IsDefined(typeof(CompilerGeneratedAttribute)) ? GetMethods(Flatten(type).First())
        : [called.Module.ResolveMethod(called.MetadataToken)!];

    private static IEnumerable<MethodBase> GetMethods(Type type) => [.. type.GetMethods(All), .. type.GetConstructors(All)];

    private static IEnumerable<MethodBase> GetCalls(MethodBase method)
    {
        var body = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (var offset = 0; offset < body.Length;)
        {
            var code = Instructions[body[offset] == 0xFE ? (short)(0xFE00 | body[offset + 1]) : body[offset]];
            offset += code.Size;
            if (code.OperandType == OperandType.InlineMethod)
                yield return method.Module.ResolveMethod(
                    BitConverter.ToInt32(body, offset), method.DeclaringType!.GetGenericArguments(), methodArguments)!;

            offset += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + 4 * BitConverter.ToInt32(body, offset),
                _ => 4,
            };
        }
    }

    private static List<T> Reach<T>(IEnumerable<T> roots, Func<T, IEnumerable<T>> getNext)
    {
        var found = roots.Distinct().ToList();
        for (var i = 0; i < found.Count; i++) found.AddRange([.. getNext(found[i]).Except(found)]);
        return found;
    }

    /// <summary>Returns the definition of a type, and then those of its arguments or elements.</summary>
    private static IEnumerable<Type> Flatten(Type type) =>
        type.HasElementType ? Flatten(type.GetElementType()!)
        : type.IsGenericType ? type.GetGenericArguments().SelectMany(Flatten).Prepend(type.GetGenericTypeDefinition())
        : [type];

    private static bool IsOurs(Type type) => !type.IsGenericParameter && Assemblies.Contains(type.Assembly);

    private static string GetName(Type type) => $"{type.Namespace}.{type.Name}";

    private sealed record Impure(Action Callback, List<Part> Items)
    {
        public IEnumerable<long> Step()
        {
            yield return Items.Sum(part => part.ReadClock());
        }
    }

    private sealed class Part
    {
        public int Count { get; set; }

        public long ReadClock() => Environment.TickCount64 + Count;
    }
}
