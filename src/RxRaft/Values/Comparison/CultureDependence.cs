using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Finds out whether a comparer compares strings by a culture. Thread-safe.</summary>
/// <remarks>
/// Such a comparer orders differently under another culture, with another version of ICU, and without ICU. The invariant culture is no
/// exception. The code of an application is tried with made-up keys, so that an empty collection reveals the problem, too.
/// Not every key can be made up, so it is also tried with the real ones.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimming.GeneratedList)]
internal static class CultureDependence
{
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
        && ByComparer.GetOrAdd(comparer, static (comparer, key) => new(InspectComparer(comparer, key)), key).Value;

    /// <summary>Inspects the order that keys have without a comparer.</summary>
    public static bool IsFoundInDefaultOrder(Type key) =>
        ByKeyOrTypeClass.GetOrAdd(key, static key => ValueShape.IsLibraryType(key)
            ? key == typeof(string) || key.GenericTypeArguments.Any(IsFoundInDefaultOrder)      // a tuple compares its items
            : Probe(KeyComparers.For(key).DefaultOrder, key));

    /// <summary>Inspects an <c>Ord</c> or <c>Eq</c> of LanguageExt.</summary>
    public static bool IsFoundInTypeClass(Type typeClass, Type key) =>
        ByKeyOrTypeClass.GetOrAdd(typeClass, static (typeClass, key) => typeClass.Name.Contains("Culture", StringComparison.Ordinal)
            || Probe(Activator.CreateInstance(typeClass)!, key), key);

    /// <summary>Compares each key of a sorted collection with the next one. These comparisons decide its order.</summary>
    /// <param name="keys">In their order.</param>
    /// <param name="comparer">An <c>IComparer</c> or an <c>Ord</c> of the key; null for the default order.</param>
    /// <param name="key">The type of the keys.</param>
    public static bool IsFoundInKeys(IEnumerable<object?> keys, object? comparer, Type key)
    {
        var comparers = KeyComparers.For(key);
        return RunWithSpy(() =>
        {
            foreach (var (left, right) in keys.Zip(keys.Skip(1))) _ = comparers.AreEqual(comparer ?? comparers.DefaultOrder, left, right);
            return false;
        });
    }

    /// <summary>Returns whether a key is a number, a text or a time, whose order needs no inspection of real keys.</summary>
    public static bool IsSimpleKey(Type key) =>
        key == typeof(string) || key.IsEnum
        || (key.IsValueType && ValueShape.IsLibraryType(key) && key.GenericTypeArguments.All(IsSimpleKey));

    private static bool InspectComparer(object comparer, Type key) => comparer switch
    {
        IEqualityComparer<string?> strings when StringComparer.IsWellKnownCultureAwareComparer(strings, out _, out _) => true,
        _ when comparer.Equals(KeyComparers.For(key).DefaultOrder) => IsFoundInDefaultOrder(key),
        _ => Probe(comparer, key),
    };

    /// <summary>Compares keys that differ in one string at a time, because a comparison ends at the first difference.</summary>
    /// <remarks>An id of Vogen refuses a comparison unless a flag says that it is initialized.</remarks>
    private static bool Probe(object comparer, Type type) => Probe(comparer, type, flags: false) || Probe(comparer, type, flags: true);

    private static bool Probe(object comparer, Type type, bool flags) => RunWithSpy(() =>
    {
        var original = new KeyFactory(changedNumber: -1, "", flags);
        var key = original.Create(type);
        for (var number = 0; number < original.StringCount; number++)
        {
            bool IsEqualWith(string text) =>
                KeyComparers.For(type).AreEqual(comparer, key, new KeyFactory(number, text, flags).Create(type));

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
        catch (Exception failure) when (failure is not TypeNotKeptException)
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
    private sealed class KeyFactory(int changedNumber, string changedText, bool flags)
    {
        public int StringCount { get; private set; }

        [SuppressMessage("Usage", "CA1816", Justification = "A finalizer must not get an object that no constructor has made")]
        public object? Create(Type type, int depth = 0)
        {
            if (type == typeof(string)) return StringCount++ == changedNumber ? changedText : "a";
            if (type == typeof(bool)) return flags;

            var isComposite = !ValueShape.IsLibraryType(type) || type.IsAssignableTo(typeof(ITuple));
            if (!isComposite || type.IsAbstract || type.IsEnum || depth == MaxDepth) return null;

            var key = RuntimeHelpers.GetUninitializedObject(type);
            GC.SuppressFinalize(key);
            foreach (var member in DataMember.FindAll(type))
                if (Create(member.Field.FieldType, depth + 1) is { } part) member.Field.SetValue(key, part);
            return key;
        }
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
