using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using LanguageExt.TypeClasses;

namespace RxRaft;

/// <summary>Finds out whether a comparer compares strings by a culture. Thread-safe.</summary>
/// <remarks>
/// Such a comparer orders differently under another culture, with another version of ICU, and without ICU. The invariant culture is no
/// exception. The code of an application is tried with made-up keys, so that an empty collection reveals the problem, too.
/// Not every key can be made up, so it is also tried with the real ones.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2060", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimming.UsedMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.UsedMembers)]
internal static class CultureDependence
{
    private const BindingFlags Static = BindingFlags.Static | BindingFlags.NonPublic;

    /// <summary>Limits the made-up keys of a type that contains itself.</summary>
    private const int MaxDepth = 3;

    /// <summary>Only the rules of a culture ignore the soft hyphen in it.</summary>
    private const string TextWithSoftHyphen = "a\u00AD";

    private static readonly ConditionalWeakTable<object, StrongBox<bool>> ByComparer = [];
    private static readonly ConcurrentDictionary<Type, bool> ByKeyOrTypeClass = new();

    /// <param name="comparer">An <c>IComparer</c> or <c>IEqualityComparer</c> of the key.</param>
    /// <param name="key">The type of the keys.</param>
    public static bool IsFoundIn(object comparer, Type key) =>
        !StringComparer.IsWellKnownOrdinalComparer(comparer as IEqualityComparer<string?>, out _)
        && ByComparer.GetOrAdd(comparer, static (comparer, key) => new(Invoke(nameof(InspectComparer), key, comparer)), key).Value;

    /// <summary>Inspects the order that keys have without a comparer.</summary>
    public static bool IsFoundInDefaultOrder(Type key) =>
        ByKeyOrTypeClass.GetOrAdd(key, static key => ValueShape.IsLibraryType(key)
            ? key == typeof(string) || key.GenericTypeArguments.Any(IsFoundInDefaultOrder)      // a tuple compares its items
            : Invoke(nameof(InspectDefaultOrder), key));

    /// <summary>Inspects an <c>Ord</c> or <c>Eq</c> of LanguageExt.</summary>
    public static bool IsFoundInTypeClass(Type typeClass, Type key) =>
        ByKeyOrTypeClass.GetOrAdd(typeClass, static (typeClass, key) => typeClass.Name.Contains("Culture", StringComparison.Ordinal)
            || Invoke(nameof(InspectTypeClass), key, Activator.CreateInstance(typeClass)!), key);

    /// <summary>Compares each key of a sorted collection with the next one. These comparisons decide its order.</summary>
    /// <param name="keys">In their order.</param>
    /// <param name="comparer">An <c>IComparer</c> or an <c>Ord</c> of the key; null for the default order.</param>
    /// <param name="key">The type of the keys.</param>
    public static bool IsFoundInKeys(IEnumerable keys, object? comparer, Type key) => Invoke(nameof(InspectKeys), key, keys, comparer);

    /// <summary>Returns whether a key is a number, a text or a time, whose order needs no inspection of real keys.</summary>
    public static bool IsSimpleKey(Type key) =>
        key == typeof(string) || key.IsEnum
        || (key.IsValueType && ValueShape.IsLibraryType(key) && key.GenericTypeArguments.All(IsSimpleKey));

    private static bool Invoke(string method, Type key, params object?[] arguments) =>
        (bool)typeof(CultureDependence).GetMethod(method, Static)!.MakeGenericMethod(key).Invoke(null, arguments)!;

    private static bool InspectDefaultOrder<T>() => Probe<T>((left, right) => Comparer<T>.Default.Compare(left, right) == 0);

    private static bool InspectTypeClass<T>(Eq<T> typeClass) =>
        Probe<T>(typeClass is Ord<T> order ? (left, right) => order.Compare(left, right) == 0 : typeClass.Equals);

    private static bool InspectComparer<T>(object comparer) => comparer switch
    {
        IEqualityComparer<string?> strings when StringComparer.IsWellKnownCultureAwareComparer(strings, out _, out _) => true,
        _ when comparer.Equals(Comparer<T>.Default) => IsFoundInDefaultOrder(typeof(T)),
        IComparer<T> order => Probe<T>((left, right) => order.Compare(left, right) == 0),
        _ => Probe<T>(((IEqualityComparer<T>)comparer).Equals),
    };

    private static bool InspectKeys<T>(IEnumerable keys, object? comparer) => RunWithSpy(() =>
    {
        Comparison<T> compare = comparer is Ord<T> order ? order.Compare : (comparer as IComparer<T> ?? Comparer<T>.Default).Compare;
        foreach (var (left, right) in keys.Cast<T>().Zip(keys.Cast<T>().Skip(1))) _ = compare(left, right);
        return false;
    });

    /// <summary>Compares keys that differ in one string at a time, because a comparison ends at the first difference.</summary>
    private static bool Probe<T>(Func<T, T, bool> areEqual) => RunWithSpy(() =>
    {
        var original = new KeyFactory(changedNumber: -1, "");
        var key = (T)original.Create(typeof(T))!;
        for (var number = 0; number < original.StringCount; number++)
        {
            bool IsEqualWith(string text) => areEqual(key, (T)new KeyFactory(number, text).Create(typeof(T))!);

            // The spy cannot see the use of a fixed culture.
            if (!IsEqualWith("b") && !IsEqualWith("ab") && IsEqualWith(TextWithSoftHyphen) && !IsEqualWith("a-")) return true;
        }

        return false;
    });

    /// <returns>Whether the comparisons have returned true, or have used the current culture.</returns>
    private static bool RunWithSpy(Func<bool> comparisons)
    {
        var (culture, spy) = (CultureInfo.CurrentCulture, new SpyCulture());
        var context = System.Threading.ExecutionContext.Capture();
        CultureInfo.CurrentCulture = spy;
        try
        {
            if (comparisons()) return true;
        }
        catch (Exception)
        {
            // The comparer does not accept these keys. Only what it did before counts.
        }
        finally
        {
            if (context is null) CultureInfo.CurrentCulture = culture;
            else System.Threading.ExecutionContext.Restore(context);
        }

        return spy.WasUsed;
    }

    /// <summary>Creates a key without calling its constructors. Its strings are "a", except the one with the given number.</summary>
    private sealed class KeyFactory(int changedNumber, string changedText)
    {
        public int StringCount { get; private set; }

        public object? Create(Type type, int depth = 0)
        {
            if (type == typeof(string)) return StringCount++ == changedNumber ? changedText : "a";

            var isComposite = !ValueShape.IsLibraryType(type) || type.IsAssignableTo(typeof(ITuple));
            if (!isComposite || type.IsAbstract || type.IsEnum || depth == MaxDepth || HasFinalizer(type)) return null;

            var key = RuntimeHelpers.GetUninitializedObject(type);
            foreach (var member in DataMember.FindAll(type))
                if (Create(member.Field.FieldType, depth + 1) is { } part) member.Field.SetValue(key, part);
            return key;
        }

        /// <summary>A finalizer must not get an object that no constructor has made.</summary>
        private static bool HasFinalizer(Type type) =>
            type.GetMethod("Finalize", BindingFlags.Instance | BindingFlags.NonPublic)?.DeclaringType != typeof(object);
    }

    /// <summary>The invariant culture, which notes whether it was asked to compare strings or to change their case.</summary>
    private sealed class SpyCulture() : CultureInfo("")
    {
        public bool WasUsed { get; private set; }

        public override CompareInfo CompareInfo => Note(base.CompareInfo);

        public override TextInfo TextInfo => Note(base.TextInfo);

        private T Note<T>(T value)
        {
            WasUsed = true;
            return value;
        }
    }
}
