using System.Collections;
using System.Collections.Generic;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RxRaft.Testing;

/// <summary>Replaces the root node of a HashMap or HashSet of LanguageExt. It enumerates backwards, also after updates.</summary>
/// <remarks>These collections take no comparer, so this implements their internal interface. Tests show if a version changes it.</remarks>
[SuppressMessage("Performance", "CA1852", Justification = "A proxy derives from it at run time")]
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2060", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.NotWhenTrimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2080", Justification = Trimming.NotWhenTrimmed)]
internal class ReversedTrieNode : DispatchProxy
{
    private Type nodeType = null!;
    private HashOrder order;

    private object Inner { get; set; } = null!;

    public static IHashTries Tries { get; } = new LanguageExtTries();

    private static ReversedTrieNode Wrap(Type nodeType, object inner, HashOrder order)
    {
        var proxy = (ReversedTrieNode)Create(nodeType, typeof(ReversedTrieNode));
        (proxy.nodeType, proxy.Inner, proxy.order) = (nodeType, inner, order);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var result = targetMethod!.Invoke(Inner, BindingFlags.DoNotWrapExceptions, null, args, null);
        if (result is IEnumerator && (order == HashOrder.Reversed || !IsCalledByComparison()))
            return typeof(ReversedTrieNode).GetMethod(nameof(Reverse), BindingFlags.Static | BindingFlags.NonPublic)!
                .MakeGenericMethod(nodeType.GetInterface(typeof(IEnumerable<>).Name)!.GenericTypeArguments).Invoke(null, [Inner]);

        // An update returns a tuple with the new root.
        if (result is ITuple && result.GetType().GetFields().FirstOrDefault(field => field.FieldType == nodeType) is { } root)
            root.SetValue(result, Wrap(nodeType, root.GetValue(result)!, order));
        return result;
    }

    private static IEnumerator<T> Reverse<T>(IEnumerable<T> items) => items.Reverse().GetEnumerator();

    // The JIT compiler may have inlined the methods of LanguageExt into those of a record, so the declaring type does not count.
    private static bool IsCalledByComparison() => new StackTrace().GetFrames().Any(frame =>
        frame.GetMethod() is { Name: nameof(Equals) or nameof(GetHashCode) } or { DeclaringType.Name: "FNV32" });

    private static bool IsTrie(Type? type) => type is { Namespace: nameof(LanguageExt), Name: "TrieMap`3" or "TrieSet`2" };

    private sealed class LanguageExtTries : IHashTries
    {
        public Type? FindKeyType(FieldInfo field) =>
            field.Name == "Root" && IsTrie(field.DeclaringType) ? field.DeclaringType!.GenericTypeArguments[1] : null;

        /// <remarks>In a browser, the trimmer can then remove the generator of proxies from the download.</remarks>
        public object Reorder(Type nodeType, object root, HashOrder order) =>
            OperatingSystem.IsBrowser() ? root : Wrap(nodeType, root, order);

        public object? FindOriginal(object value) => (value as ReversedTrieNode)?.Inner;
    }
}
